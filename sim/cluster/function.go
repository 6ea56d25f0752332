package cluster

import "unsafe"

// The value of a function that captures no variables points to a constant in the binary. The distance between two such
// constants is the same in every process of the binary. So a function is identified by its distance from a reference
// function, which is named known.

// maxDistance is larger than any binary. A closure that captures variables is in the heap, which is farther away.
const maxDistance = 1 << 31

// known is the reference function.
func known() {}

// constantOf returns the address of what a function value points to.
func constantOf(f func()) uintptr { return *(*uintptr)(unsafe.Pointer(&f)) }

// functionID returns a nonzero number that identifies f in the binary. ok is false if f captures variables.
func functionID(f func()) (number uint64, ok bool) {
	distance := int64(constantOf(f)) - int64(constantOf(known))
	return uint64(distance + maxDistance), distance > -maxDistance && distance < maxDistance
}

// functionOf is the opposite of functionID.
func functionOf(number uint64) func() {
	address := uintptr(int64(constantOf(known)) + int64(number) - maxDistance)
	return *(*func())(unsafe.Pointer(&address))
}
