// Added to package runtime by windtunnel: the points at which goroutines are delayed.

package runtime

import (
	shm "internal/goos"
	"internal/runtime/sys"
	"internal/stringslite"
	"unsafe"
)

const seededMaxPoints = 1000 // after this many points, another goroutine may run

func seededMayDelay(gp *g) bool { return !gp.seeded.exempt && !gp.seeded.runner && !gp.seeded.ofClient }

// seededMayDraw reports whether the run can have more random delays. None are drawn in the second half of the step
// budget, so that delays are not to blame if a test uses up its steps.
func seededMayDraw() bool {
	run := seeded.run
	return run.Started != 0 && run.Taken < shm.MaxDelays && (run.MaxSteps == 0 || seededUsed() <= run.MaxSteps/2)
}

// seededKind returns the kind of delay for a goroutine's n-th point, or 0. Point 0, its start, gets a rank instead.
func seededKind(gp *g, point uint32) uint64 {
	if !seededMayDelay(gp) {
		return 0
	}
	run, id := seeded.run, uint64(gp.seeded.id)
	for at := uint64(gp.seeded.given); at < run.Given && run.GivenDelays[at].Goroutine == id; at++ {
		given := &run.GivenDelays[at] // a delay that the host has prescribed, as for a replay
		if given.Point > uint64(point) {
			break
		}
		gp.seeded.given = uint32(at) + 1
		// At point 0, Kind is a rank (a scheduling priority), which must not be mistaken for shm.Deadline.
		isRank := point == 0 && !seededThirdModel() // seededThirdModel: a replay of simulation version 1 to 3
		if given.Point == uint64(point) && (isRank || given.Kind != shm.Deadline || seededCanHold(gp)) {
			return given.Kind
		}
	}
	if run.DelaySeed == 0 || !seededMayDraw() {
		return 0
	}
	drawn := seededHash(run.DelaySeed, id, uint64(point))
	switch {
	case point == 0 && run.Ranked != 0 && drawn%run.Ranked == 0: // one in Ranked goroutines gets a rank
		return 1 + drawn>>32%shm.MaxRank
	case point == 0:
		return 0
	case run.Deadline != 0 && drawn>>40%run.Deadline == 0 && seededCanHold(gp):
		return shm.Deadline // the goroutine is held until a timer fires
	case (run.Every == 0 || drawn%run.Every != 0) && (run.Early == 0 || drawn%(run.Early*uint64(point)) != 0):
		return 0 // Delays come at one in Every points, and at the n-th point with probability 1/(n·Early).
	case drawn>>32%4 == 0:
		return shm.MinStall + drawn>>34%shm.Stalls
	}
	return shm.Yield
}

// seededPoint is the point of an operation whose object is not known, such as one on the disk of a node.
//
//go:linkname seededPoint
func seededPoint() { seededPointAt(0, shm.Writes, nil, 0) }

//go:linkname seededWrites
func seededWrites(object uintptr) { seededPointAt(object, shm.Writes, nil, 0) }

//go:linkname seededReads
func seededReads(object uintptr) { seededPointAt(object, shm.Reads, nil, 0) }

//go:linkname seededReleases
func seededReleases(object uintptr) { seededPointAt(object, shm.Releases, nil, 0) }

//go:linkname seededSignals
func seededSignals(object uintptr) { seededPointAt(object, shm.Signals, nil, 0) }

//go:linkname seededAwaits
func seededAwaits(object uintptr) { seededPointAt(object, shm.Awaits, nil, 0) }

// seededAddedPoint is a point, except in replays of failures stored by simulation versions 1 to 3 (seededThirdModel).
//
//go:linkname seededAddedPoint
func seededAddedPoint(object uintptr, writes bool) {
	if seeded.on && !seededThirdModel() {
		seededPointAt(object, seededAccess(writes), nil, 0)
	}
}

// seededRemovedPoint is a point only in replays of failures that were stored by simulation versions 1 to 3.
//
//go:linkname seededRemovedPoint
func seededRemovedPoint(object uintptr, writes bool) {
	if seeded.on && seededThirdModel() {
		seededPointAt(object, seededAccess(writes), nil, 0)
	}
}

func seededAccess(writes bool) shm.Access {
	if writes {
		return shm.Writes
	}
	return shm.Reads
}

func seededSends(c *hchan) { seededPointAt(uintptr(unsafe.Pointer(c)), shm.Writes, []scase{{c: c}}, 1) }

func seededReceives(c *hchan) {
	seededPointAt(uintptr(unsafe.Pointer(c)), shm.Awaits, []scase{{c: c}}, 0)
}

func seededSelects(first *scase, sends, receives int) {
	seededPointAt(0, shm.Writes, unsafe.Slice(first, sends+receives), sends)
}

// seededPointAt is called at each operation by which goroutines synchronise. For a channel operation, cases has one
// entry per channel, with the sends first. object is 0 for a select statement.
func seededPointAt(object uintptr, access shm.Access, cases []scase, sends int) {
	gp := getg()
	b := seededOuter(gp.bubble) // the outer synctest bubble, if they are nested
	if !seeded.on || b == nil || gp != gp.m.curg || gp.m.locks != 0 || gp.m.preemptoff != "" || gp == b.root {
		return
	}
	run := seeded.run
	if seeded.mapped > max(seededMaxGarbage, seeded.live) { // bytes mapped since, and in use after, the last GC
		seededCollect()
	}
	if seededHasDocker() && seededSkipsPoint(gp) || seededIsForeignPoint() {
		return // The operation belongs to a Docker client, or exists only on Windows.
	}
	run.Points++
	if run.Started == 0 {
		if run.Points%seededMaxPoints == 0 || seededPreemptsStart(b) {
			mcall(gosched_m)
		}
		return
	}
	gp.seeded.points++
	seededNotePlace(gp, b) // in a cluster, counts the visit of this code location, and may hold the goroutine there
	if run.Flags&shm.FlagDescribe != 0 && run.Events < shm.MaxEvents && !gp.seeded.exempt {
		event := (*seededTaken)(&run.FirstEvents[run.Events])
		run.Events++
		event.fill(gp, b, gp.seeded.points, 0, sys.GetCallerPC(), sys.GetCallerSP())
	}
	for _, c := range cases {
		if c.c != nil && c.c.timer != nil && c.c.timer.period == 0 {
			seededNoteUse(gp, c.c.timer.seeded.id) // records that the goroutine uses this timer
		}
	}
	kind := seededKind(gp, gp.seeded.points)
	if kind == 0 && seededHasTargets(gp) { // A target is a source line at which delays are aimed.
		frame := getfp()
		systemstack(func() { kind = seededTargetKind(gp, gp.seeded.points, frame) })
	}
	if kind != 0 && gp.seeded.included { // included: it was exempt until package reflect called the test
		pc, sp := sys.GetCallerPC(), sys.GetCallerSP()
		systemstack(func() {
			if seededIsCalling(gp, pc, sp) {
				kind = 0
			}
		})
	}
	if kind != 0 {
		seededCollectInDelay()
		if gp.seeded.unlocks { // the point is in Mutex.Unlock
			seededAddHolder(gp, object, kind)
		}
		seededTake(gp, b, gp.seeded.points, kind) // records the delay
		if seededLogs() {
			frame := getfp()
			systemstack(func() { seededLogPoint(gp, shm.IsDelayed, frame, object, access, cases) })
		}
	}
	if seededGivesWay(gp, b, kind) {
		seeded.preempted = gp.seeded.id
		mcall(gosched_m)
	}
	if seededLogs() && !gp.seeded.exempt {
		frame := getfp()
		systemstack(func() { seededLogPoint(gp, shm.Performs, frame, object, access, cases) })
	}
	if run.ModuleLen != 0 && seededHasVisits(gp) && !shm.IsPath(uint64(object)) { // For files, see seededVisitPaths.
		// On the goroutine's own stack this could make the stack grow, which would move the program's data.
		frame := getfp()
		systemstack(func() { seededVisit(gp, frame, object, access, cases, sends) }) // records the point
	}
}

// seededGivesWay delays a goroutine as kind says, unless kind is 0. It reports whether other goroutines may run first.
func seededGivesWay(gp *g, b *synctestBubble, kind uint64) bool {
	switch {
	case kind == shm.Yield:
		gp.seeded.delay(seededYielded)
	case kind == shm.Deadline:
		seededHold(gp, b)
	case kind != 0:
		gp.seeded.delay(b.now + shm.MinStallTime<<(kind-shm.MinStall))
		gp.seeded.long = kind >= shm.MinStall+shm.Stalls && seededNode == nil && !seededThirdModel()
	case seeded.run.Points%seededMaxPoints == 0:
		// A goroutine that never waits must not keep the others, or time, from moving.
		if gp.seeded.rank != 0 {
			gp.seeded.delay(seededYielded)
		}
		if b.seeded.exact == 0 { // Otherwise time passes only while all goroutines wait.
			lock(&b.mu)
			b.now += seededMaxPoints * seededPointTime
			unlock(&b.mu)
		}
	default:
		return gp.seeded.rank != 0 && b.seeded.runnable.hasBefore(seededUsed(), int64(gp.seeded.rank))
	}
	return true
}

// seededIsCalling reports whether a point belongs to package reflect, which is about to call a function of the test or
// has just done so.
func seededIsCalling(gp *g, pc, sp uintptr) bool {
	var stack unwinder
	var pcs [20]uintptr
	stack.initAt(pc, sp, 0, gp, unwindSilentErrors)
	n := tracebackPCs(&stack, 0, pcs[:])
	caller := seededFirstOutside(pcs[:n], "runtime.", "sync.", "sync/atomic.", "internal/")
	return stringslite.HasPrefix(caller, "reflect.")
}
