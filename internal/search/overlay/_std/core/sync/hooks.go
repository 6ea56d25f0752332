// Added to package sync by windtunnel: the runtime's scheduling points, named by what an operation does to its object.

package sync

import "unsafe"

//go:linkname seededWrites runtime.seededWrites
func seededWrites(object uintptr)

//go:linkname seededReads runtime.seededReads
func seededReads(object uintptr)

//go:linkname seededReleases runtime.seededReleases
func seededReleases(object uintptr)

//go:linkname seededSignals runtime.seededSignals
func seededSignals(object uintptr)

//go:linkname seededAwaits runtime.seededAwaits
func seededAwaits(object uintptr)

//go:linkname seededUnlocked runtime.seededUnlocked
func seededUnlocked(mutex uintptr) // the point of Mutex.Unlock

//go:linkname seededTries runtime.seededTries
func seededTries(mutex uintptr) (held bool) // for TryLock; held if a delayed goroutine counts as the lock's holder

func (m *Mutex) seededAddress() uintptr { return uintptr(unsafe.Pointer(m)) }
