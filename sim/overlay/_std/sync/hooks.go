// Added to package sync by windtunnel: what it needs of the seeded scheduler in package runtime.

package sync

import (
	_ "unsafe"
)

//go:linkname seededPoint runtime.seededPoint
func seededPoint()

//go:linkname seededOn runtime.seededOn
func seededOn() bool
