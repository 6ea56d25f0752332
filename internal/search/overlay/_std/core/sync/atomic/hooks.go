// Added to package atomic by windtunnel: what it needs of the seeded scheduler in package runtime.

package atomic

import "unsafe"

//go:linkname seededWrites runtime.seededWrites
func seededWrites(object uintptr)

//go:linkname seededReads runtime.seededReads
func seededReads(object uintptr)

//go:linkname seededAddedPoint runtime.seededAddedPoint
func seededAddedPoint(object uintptr, writes bool) // a scheduling point, except in replays from earlier versions

// SeededValue is a Value whose operations are not scheduling points.
type SeededValue Value

// Load is a scheduling point, followed by the original operation.
func (v *Value) Load() (val any) {
	seededAddedPoint(uintptr(unsafe.Pointer(v)), false)
	return (*SeededValue)(v).Load()
}

// Store is a scheduling point, followed by the original operation.
func (v *Value) Store(val any) {
	seededAddedPoint(uintptr(unsafe.Pointer(v)), true)
	(*SeededValue)(v).Store(val)
}
