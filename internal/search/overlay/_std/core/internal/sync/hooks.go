// Added to package internal/sync by windtunnel: the atomic types within a sync.Map.
//
// Their operations are not scheduling points, because their number depends on the hashes of the keys. Package reflect
// and others use types as keys, whose addresses differ from build to build.

package sync

import (
	"sync/atomic"
	"unsafe"
)

//go:linkname seededAddedPoint runtime.seededAddedPoint
func seededAddedPoint(object uintptr, writes bool) // a scheduling point, except in replays from earlier versions

//go:linkname seededRemovedPoint runtime.seededRemovedPoint
func seededRemovedPoint(object uintptr, writes bool) // a scheduling point only in replays from earlier versions

type seededPointer[T any] struct{ v unsafe.Pointer }

func (x *seededPointer[T]) Load() *T {
	seededRemovedPoint(uintptr(unsafe.Pointer(x)), false)
	return (*T)(atomic.LoadPointer(&x.v))
}

func (x *seededPointer[T]) Store(value *T) {
	seededRemovedPoint(uintptr(unsafe.Pointer(x)), true)
	atomic.StorePointer(&x.v, unsafe.Pointer(value))
}

type seededUint32 struct{ v uint32 }

func (x *seededUint32) Load() uint32 {
	seededRemovedPoint(uintptr(unsafe.Pointer(x)), false)
	return atomic.LoadUint32(&x.v)
}

func (x *seededUint32) Store(value uint32) {
	seededRemovedPoint(uintptr(unsafe.Pointer(x)), true)
	atomic.StoreUint32(&x.v, value)
}

type seededBool struct{ v seededUint32 }

func (x *seededBool) Load() bool { return x.v.Load() != 0 }

func (x *seededBool) Store(value bool) {
	if value {
		x.v.Store(1)
	} else {
		x.v.Store(0)
	}
}
