//go:build linux && !windtunnel_portable

package portable

// On reports whether the search is the portable one.
const On = false
