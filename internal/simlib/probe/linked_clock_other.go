//go:build !linux || !(amd64 || arm64)

package probe

import "errors"

// redirectLinkedClocks is never called on these platforms, because package readonly starts no probe on them.
func redirectLinkedClocks() error { return errors.ErrUnsupported }
