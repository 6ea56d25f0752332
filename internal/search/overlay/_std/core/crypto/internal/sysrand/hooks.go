// Added to package sysrand by windtunnel: what it needs of the seeded scheduler in package runtime.

package sysrand

import (
	_ "unsafe"
)

//go:linkname seededRandomBytes runtime.seededRandomBytes
func seededRandomBytes(p []byte) bool
