// Added to package runtime by windtunnel: the data structure that holds the runnable goroutines.

package runtime

import (
	"internal/runtime/sys"
	"unsafe"
)

// seededQueue holds goroutines in the order of their arrival. It finds the first whose delay has ended, or the first
// with the lowest seededG.place, in logarithmic time, because thousands of goroutines may be delayed at once.
//
// It is a tournament tree in an array: entry i has the children 2i and 2i+1, and the second half has the leaves, which
// are the slots for goroutines. The array is outside of the heap, so it does not change the program's addresses.
type seededQueue struct {
	entries *[1 << 28]seededQueueEntry
	slots   int32 // the number of leaves, a power of two
	used    int32 // Slots from this one on are free. Earlier slots are free if their goroutine has left.
	size    int32 // the number of goroutines
}

// seededQueueEntry has the minimum of two fields over the goroutines below it: delayed and place.
type seededQueueEntry struct {
	_       sys.NotInHeap
	gp      guintptr // only in a leaf; 0 if the slot is free
	delayed uint64   // the step until which a goroutine is delayed
	place   int64    // its rank among the delayed goroutines; the lowest runs first
}

// hold makes a leaf the slot of gp, or a free slot if gp is nil.
func (e *seededQueueEntry) hold(gp *g) {
	e.gp, e.delayed, e.place = 0, 1<<64-1, 1<<63-1
	if gp != nil {
		e.gp.set(gp)
		e.delayed, e.place = gp.seeded.delayed, gp.seeded.place
	}
}

func (q *seededQueue) empty() bool { return q.size == 0 }

// at returns the goroutine in a slot below q.used, or nil.
func (q *seededQueue) at(slot int32) *g { return q.entries[q.slots+slot].gp.ptr() }

// set puts gp, which may be nil, into a slot. Call it again after a change to the delay of a goroutine in the queue.
func (q *seededQueue) set(slot int32, gp *g) {
	q.entries[q.slots+slot].hold(gp)
	for i := (q.slots + slot) / 2; i > 0; i /= 2 {
		q.summarize(i)
	}
}

// summarize computes an inner entry from its children.
func (q *seededQueue) summarize(i int32) {
	e, left, right := &q.entries[i], &q.entries[2*i], &q.entries[2*i+1]
	e.delayed, e.place = min(left.delayed, right.delayed), min(left.place, right.place)
}

func (q *seededQueue) push(gp *g) {
	if q.used == q.slots {
		q.compact()
	}
	q.set(q.used, gp)
	q.used++
	q.size++
}

func (q *seededQueue) remove(slot int32) *g {
	gp := q.at(slot)
	q.set(slot, nil)
	q.size--
	if q.size == 0 {
		q.used = 0
	}
	return gp
}

// compact moves the goroutines to the first slots, of a larger array if they would fill half of them.
func (q *seededQueue) compact() {
	before := *q
	if 2*q.size >= q.slots {
		q.slots = max(8, 2*q.slots)
		bytes := 2 * uintptr(q.slots) * unsafe.Sizeof(q.entries[0])
		q.entries = (*[1 << 28]seededQueueEntry)(persistentalloc(bytes, 8, &memstats.other_sys))
	}
	q.used = 0
	for slot := range before.used {
		if gp := before.at(slot); gp != nil {
			q.entries[q.slots+q.used].hold(gp)
			q.used++
		}
	}
	for slot := q.used; slot < q.slots; slot++ {
		q.entries[q.slots+slot].hold(nil)
	}
	for i := q.slots - 1; i > 0; i-- {
		q.summarize(i)
	}
}

// hasBefore reports whether a goroutine is not delayed at a step, or has a lower seededG.place than the given one.
func (q *seededQueue) hasBefore(step uint64, place int64) bool {
	return !q.empty() && (q.entries[1].delayed <= step || q.entries[1].place < place)
}

// first returns the slot of the first goroutine that is not delayed at a step. If all are delayed, it returns the slot
// of the first with the lowest seededG.place. The queue must not be empty.
func (q *seededQueue) first(step uint64) (slot int32, allDelayed bool) {
	root := &q.entries[1]
	allDelayed = root.delayed > step
	i := int32(1)
	for i < q.slots {
		i *= 2
		if left := &q.entries[i]; allDelayed && left.place > root.place || !allDelayed && left.delayed > step {
			i++
		}
	}
	return i - q.slots, allDelayed
}
