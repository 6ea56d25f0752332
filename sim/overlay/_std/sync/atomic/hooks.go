// Added to package atomic by windtunnel: what it needs of the seeded scheduler in package runtime.

package atomic

import (
	_ "unsafe"
)

//go:linkname seededPoint runtime.seededPoint
func seededPoint()
