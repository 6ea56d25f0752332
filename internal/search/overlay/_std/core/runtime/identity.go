// Added to package runtime by windtunnel: numbers of goroutines and timers that are the same in all runs of a test.

package runtime

import _ "unsafe"

// seededG is what the scheduler knows of a goroutine.
type seededG struct {
	id     uint32 // see seededIdentify
	parent uint32 // the id of the goroutine that has started it, or 0
	// These count, from the start of the test, the goroutines and timers it has created, its points and random draws.
	children uint32
	timers   uint32
	points   uint32
	draws    uint32

	given    uint32 // the position in givenDelays of the goroutine's next delay
	rank     uint32 // if not 0, it runs only while no goroutine with a lower rank can
	exempt   bool   // never delayed, and its points are not recorded; its children inherit this
	runner   bool   // it starts the tests, and is never delayed
	included bool   // it was exempt, until package reflect called a function of the test
	nested   bool   // it runs within a synctest.Test of the program; its children inherit this
	inClient bool   // its latest operation was within a call of a Docker client
	ofClient bool   // it works only for a Docker client; see seededServesClient
	unlocks  bool   // it is at the point of a Mutex.Unlock; see seededUnlocked
	long     bool   // its delay is a long stall, whose time passes even if no timer fires

	// The goroutine is delayed until the step in delayed. Undelayed goroutines run first, then delayed goroutines in
	// order of place. place is a rank, seededYielded, or the virtual time up to which timers fire first.
	delayed uint64
	place   int64
}

// seededTimer is what the scheduler knows of a timer.
type seededTimer struct {
	id uint32 // 0: it was made before the first test
	// fired counts the firings. It also holds the flags below: a larger timer would change the program's addresses.
	fired uint32
}

const (
	seededInnerTimer  = 1 << 30 // marks a timer that was made in a synctest bubble inside the run's own bubble
	seededNestedTimer = 1 << 31 // marks a timer that was made by a goroutine with seededG.nested
)

func (t seededTimer) isInner() bool { return t.fired&seededInnerTimer != 0 }

func (t seededTimer) isNested() bool { return t.fired&seededNestedTimer != 0 }

// seededID returns the ID of a goroutine or a timer: a hash of the current test, the ID of its creator, and a counter
// n.
func seededID(maker, n uint32) uint32 {
	return seededTagged(uint32(seededHash(seeded.run.Started, uint64(maker), uint64(n))>>32) | 1)
}

// seededIdentify numbers a new goroutine. The number follows from what its ancestors in the test have started before
// it, and not from what other goroutines do, from imported packages, or from the order in which timers fire.
func seededIdentify(gp *g, b *synctestBubble) {
	starter := getg().m.curg
	if starter != nil && starter.bubble == nil {
		starter = nil
	}
	switch {
	case seeded.run.Started == 0 || seededJoins(gp) || starter == nil && b.seeded.firing.id == 0:
		function := uint32(0)
		for _, c := range []byte(funcname(findfunc(gp.startpc))) {
			function = function*31 + uint32(c)
		}
		number := &b.seeded.earlier[function%uint32(len(b.seeded.earlier))]
		*number++
		gp.seeded.name(seededTagged(uint32(seededHash(0, uint64(function), uint64(*number))>>32) | 1))
	case starter == nil:
		gp.seeded.name(seededID(b.seeded.firing.id, b.seeded.firing.fired&^seededNestedTimer))
		gp.seeded.nested = b.seeded.firing.isNested()
	default:
		starter.seeded.children++
		gp.seeded.name(seededID(starter.seeded.id, starter.seeded.children))
	}
	if seeded.run.Started == 0 {
		seededNoteStartGoroutine(gp)
	}
	gp.seeded.parent = 0
	if starter != nil {
		gp.seeded.parent = starter.seeded.id
		gp.seeded.exempt, gp.seeded.nested = starter.seeded.exempt, starter.seeded.nested
		gp.seeded.inClient, gp.seeded.ofClient = false, seededServesClient(gp, starter)
		seededNoteParent(gp, starter)
	}
	rank := seededKind(gp, 0) // At point 0, the start, the kind of delay is a rank.
	if rank == 0 && starter != nil && seededHasTargets(gp) {
		rank = seededTargetKind(gp, 0, starter.sched.bp) // A target is a line with delays.
	}
	if rank != 0 {
		gp.seeded.rank = uint32(rank)
		seededTake(gp, b, 0, rank) // Record the rank as a delay.
	}
}

// seededNamesNext derives the ID of the next goroutine that the caller starts from the name of a test. The delays of a
// test then still fit when some of the tests before it are left out.
//
//go:linkname seededNamesNext
func seededNamesNext(test string) {
	hash := uint64(0)
	for i := range len(test) {
		hash = seededHash(hash, uint64(test[i]), 0)
	}
	getg().seeded.children = uint32(hash >> 32)
}

// name gives a goroutine its number, and finds its delays.
func (s *seededG) name(id uint32) {
	run := seeded.run
	low, high := uint64(0), run.Given // GivenDelays are the delays that this run must apply; Given is their number.
	for low < high {
		middle := (low + high) / 2
		if run.GivenDelays[middle].Goroutine < uint64(id) {
			low = middle + 1
		} else {
			high = middle
		}
	}
	s.id, s.given = id, uint32(low)
}

// seededNewTimer numbers a timer.
func seededNewTimer() seededTimer {
	gp := getg()
	if !seeded.on || gp.bubble == nil {
		return seededTimer{}
	}
	t := seededTimerOf(gp.bubble)
	if seeded.run.Started == 0 { // No test has started yet.
		return t
	}
	gp.seeded.timers++
	t.id = seededID(gp.seeded.id, ^gp.seeded.timers)
	if gp.seeded.nested {
		t.fired = seededNestedTimer
	}
	return t
}

// seededFire is called before the function of a timer, which may start a goroutine.
func seededFire(t *timer) {
	t.seeded.fired++
	seeded.bubble.seeded.firing = t.seeded
}
