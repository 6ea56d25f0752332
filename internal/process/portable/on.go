//go:build !linux || windtunnel_portable

package portable

// On reports whether this is a portable build, whose search lacks the features that need Linux.
const On = true
