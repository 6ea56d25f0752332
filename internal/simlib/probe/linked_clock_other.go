//go:build !linux || !(amd64 || arm64)

package probe

import "errors"

// redirectLinkedClocks is never called on these platforms. It belongs to the probe, which finds out whether a
// simulation depends on Go's own clock, and package readonly does not start the probe here.
func redirectLinkedClocks() error { return errors.ErrUnsupported }
