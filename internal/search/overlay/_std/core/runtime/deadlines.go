// Added to package runtime by windtunnel: the delay that lasts until a timer fires (shm.Deadline).
//
// A timer concerns the goroutines that set it, select on it or consult its context, and their descendants. The tables
// here hold numbers instead of pointers, so they keep nothing alive, and they leave the sizes of goroutines and timers
// as they are, on which the program's addresses depend. An entry replaces an earlier entry with the same index; that
// only loses an opportunity for a delay.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

const (
	seededMinDeadline  = shm.MinStallTime << (shm.Stalls - 1) // ns; fixed-length delays outlast shorter timers
	seededMaxDeadline  = 600e9                                // ns; longer timers are taken to never fire
	seededMaxAncestors = 3                                    // The timers of this many ancestors concern a goroutine.
)

// seededDeadline is a timer that fires once. The zero value stands for none.
type seededDeadline struct {
	timer uint32 // seededTimer.id
	when  int64  // 0 if the timer is stopped
}

// seededTimerUser lists the timers that a goroutine has used last, the latest first.
type seededTimerUser struct {
	goroutine, parent uint32
	timers            [4]uint32
}

// seededDeadlines is the state of these delays. Its tables are indexed by the IDs of timers and of goroutines.
var seededDeadlines struct {
	timers [1024]seededDeadline
	users  [2048]seededTimerUser
	latest int64 // No timer is pending after this time.

	taken bool           // A run has at most one such delay.
	held  guintptr       // the goroutine that is delayed now, or 0
	until seededDeadline // the timer that it waits for
}

func seededDeadlineEntry(timer uint32) *seededDeadline {
	return &seededDeadlines.timers[timer/2%uint32(len(seededDeadlines.timers))]
}

func seededUserEntry(goroutine uint32) *seededTimerUser {
	return &seededDeadlines.users[goroutine/2%uint32(len(seededDeadlines.users))]
}

// seededTracksTimers reports whether a test has begun and can have such a delay. Cluster nodes have pauses instead.
func seededTracksTimers() bool { return seeded.on && seededNode == nil && seeded.run.Started != 0 }

// seededNoteParent records which goroutine has started another one.
func seededNoteParent(gp, parent *g) {
	if seededTracksTimers() {
		*seededUserEntry(gp.seeded.id) = seededTimerUser{goroutine: gp.seeded.id, parent: parent.seeded.id}
	}
}

// seededSetTimer is called when the program starts, resets or stops a timer. when is 0 if it stops it.
func seededSetTimer(t *timer, when, period int64) {
	if !seededTracksTimers() || t.seeded.id == 0 || t.seeded.isInner() || period != 0 {
		return
	}
	*seededDeadlineEntry(t.seeded.id) = seededDeadline{t.seeded.id, when}
	if when != 0 {
		seededDeadlines.latest = max(seededDeadlines.latest, when)
		seededNoteUse(getg(), t.seeded.id)
	}
}

// seededUsesTimer is called with the *time.Timer of a context that a goroutine consults, which may be nil.
//
//go:linkname seededUsesTimer
func seededUsesTimer(t unsafe.Pointer) {
	if t != nil {
		seededNoteUse(getg(), (*timeTimer)(t).seeded.id)
	}
}

// seededNoteUse records that a timer concerns a goroutine.
func seededNoteUse(gp *g, timer uint32) {
	if !seededTracksTimers() || timer == 0 {
		return
	}
	user := seededUserEntry(gp.seeded.id)
	if user.goroutine != gp.seeded.id {
		*user = seededTimerUser{goroutine: gp.seeded.id}
	}
	moved := timer
	for i, other := range user.timers {
		user.timers[i], moved = moved, other
		if moved == timer {
			break
		}
	}
}

// seededMayHold reports whether virtual time may pass while a goroutine is delayed. It may not after the test, inside
// synctest.Test (inner), while the clock waits for all goroutines to block (exact), or once real processes take part.
func seededMayHold(b *synctestBubble) bool {
	return seededWaits.ended == 0 && !b.seeded.inner && b.seeded.exact == 0 &&
		!seededWaits.started && !seededWaits.reached // It has not started or contacted another process.
}

// seededNextDeadline returns the earliest pending timer until which a goroutine can be delayed, if there is one.
func seededNextDeadline(gp *g) (next seededDeadline) {
	b := gp.bubble
	if seededDeadlines.latest <= b.now || !seededMayHold(b) {
		return next
	}
	goroutine := gp.seeded.id
	for range 1 + seededMaxAncestors {
		user := seededUserEntry(goroutine)
		if user.goroutine != goroutine {
			break
		}
		for _, timer := range user.timers {
			if timer == 0 {
				break
			}
			d := *seededDeadlineEntry(timer)
			pending := d.timer == timer && d.when-b.now > seededMinDeadline && d.when-b.now <= seededMaxDeadline
			if pending && (next.timer == 0 || d.when < next.when) {
				next = d
			}
		}
		goroutine = user.parent
	}
	return next
}

// tag returns a one-byte hash of the timer, or 0 for none. It identifies the timer in the record of a visited point.
func (d seededDeadline) tag() uint8 {
	if d.timer == 0 {
		return 0
	}
	return uint8(1 + d.timer%255)
}

// seededCanHold reports whether a goroutine can now be held, that is, delayed until a timer fires.
func seededCanHold(gp *g) bool { return !seededDeadlines.taken && seededNextDeadline(gp).timer != 0 }

// seededHold delays a goroutine until its next deadline, and adds the length to the record of that delay.
func seededHold(gp *g, b *synctestBubble) {
	run, until := seeded.run, seededNextDeadline(gp)
	seededDeadlines.taken, seededDeadlines.until = true, until
	seededDeadlines.held.set(gp)
	gp.seeded.delay(until.when)
	if taken := &run.TakenDelays[run.Taken-1]; taken.Kind == shm.Deadline {
		taken.Length = uint64(until.when - b.now)
	}
	if run.ModuleLen != 0 { // The run records the points that goroutines visit.
		s := &gp.seeded
		seededAddVisit(shm.Visit{Goroutine: s.id, Point: s.points, Access: shm.Holds, Timer: until.tag()})
	}
}

// seededCheckHold is called before a goroutine is picked. It cuts the delay short if its timer was stopped or
// reset, or if time may no longer pass. Otherwise a goroutine would outlive its test only because it was delayed.
func seededCheckHold(b *synctestBubble) {
	gp, until := seededDeadlines.held.ptr(), seededDeadlines.until
	if gp == nil || gp.seeded.place <= b.now || *seededDeadlineEntry(until.timer) == until && seededMayHold(b) {
		return
	}
	gp.seeded.place = b.now // place is the virtual time until which gp is delayed.
	for slot := range b.seeded.runnable.used {
		if b.seeded.runnable.at(slot) == gp {
			b.seeded.runnable.set(slot, gp)
		}
	}
}
