// Added to package runtime by windtunnel: TryLock against a critical section that has no point.
//
// The point of Mutex.Unlock comes after the mutex is released. Only TryLock can distinguish a delay there from a delay
// just before the release. So for half of the kinds of delay, TryLock fails as if the delayed goroutine still held the
// mutex, until another goroutine has held it. An extra point before each Unlock would waste delays in all other
// programs.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

// seededHolder is a goroutine that is delayed in an Unlock, and counts as holding the mutex.
type seededHolder struct {
	mutex     uintptr
	goroutine uint64
	delay     uint64 // the position in Run.TakenDelays
}

var seededHolders struct {
	all   [16]seededHolder // When this is full, further delayed goroutines count as having released their mutex.
	count int
}

// seededUnlocked is the point of Mutex.Unlock.
//
//go:linkname seededUnlocked
func seededUnlocked(mutex uintptr) {
	if !seeded.on {
		return
	}
	seededDropHolder(mutex, 0)
	gp := getg()
	gp.seeded.unlocks = true
	seededPointAt(mutex, shm.Releases, nil, 0)
	gp.seeded.unlocks = false
	seededDropHolder(0, gp.goid)
}

// seededAddHolder is called before a delay in Unlock is recorded. For half of the kinds of delay, gp becomes a holder.
func seededAddHolder(gp *g, mutex uintptr, kind uint64) {
	h, taken := &seededHolders, seeded.run.Taken // the number of delays so far
	if kind%2 == shm.Yield%2 && h.count < len(h.all) && taken < shm.MaxDelays && !seededThirdModel() {
		h.all[h.count] = seededHolder{mutex, gp.goid, taken}
		h.count++
	}
}

// seededDropHolder removes the entry of a mutex, or the entry of a goroutine.
func seededDropHolder(mutex uintptr, goroutine uint64) {
	h := &seededHolders
	for i := range h.count {
		if h.all[i].mutex == mutex || h.all[i].goroutine == goroutine {
			h.count--
			h.all[i] = h.all[h.count]
			return
		}
	}
}

// seededTries is the point of Mutex.TryLock. It reports whether a delayed goroutine counts as holding the mutex.
//
//go:linkname seededTries
func seededTries(mutex uintptr) (held bool) {
	const locked = 1              // the lowest bit of a mutex
	seededAddedPoint(mutex, true) // a point, except in replays from simulation versions 1 to 3 (seededThirdModel)
	for _, holder := range seededHolders.all[:seededHolders.count] {
		if holder.mutex == mutex && *(*int32)(unsafe.Pointer(mutex))&locked == 0 {
			seeded.run.TakenDelays[holder.delay].Holds = 1
			return true
		}
	}
	return false
}
