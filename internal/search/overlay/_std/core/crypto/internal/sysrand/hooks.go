// Added to package sysrand by windtunnel: the hook that fills p with seeded random bytes, or returns false.

package sysrand

import (
	_ "unsafe"
)

//go:linkname seededRandomBytes runtime.seededRandomBytes
func seededRandomBytes(p []byte) bool
