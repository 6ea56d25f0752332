// Added to package atomic by windtunnel: what it needs of the seeded scheduler in package runtime.

package atomic

import (
	_ "unsafe"
)

//go:linkname seededWrites runtime.seededWrites
func seededWrites(object uintptr)

//go:linkname seededReads runtime.seededReads
func seededReads(object uintptr)
