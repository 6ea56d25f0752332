//go:build !linux || !(amd64 || arm64)

package probe

import "errors"

// redirectLinkedClocks is not reached: package readonly starts no probe here.
func redirectLinkedClocks() error { return errors.ErrUnsupported }
