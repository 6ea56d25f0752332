// Added to package runtime by windtunnel: which runnable goroutine runs next.

package runtime

import shm "internal/goos"

const (
	seededStepPoints = 64    // this many points count as one step (a goroutine's turn) toward the step limit
	seededMaxYield   = 30000 // the most steps for which a delay lets other goroutines run
	// At most this many delays last for seededMaxYield steps. Beside polling loops, more would use up all steps.
	seededMaxExpired = 8
	seededMinYield   = 100   // steps; the limit of later delays
	seededMaxRanked  = 20000 // steps of the run after which no goroutine has a rank (a lowered priority)

	seededStepsAfterFailure = 2000  // A failed test is ended once it has run for this many more steps,
	seededTimeAfterFailure  = 600e9 // and for this many more ns, the default timeout of go test.
)

// seededYielded is the seededG.place, or priority, of a goroutine that waits until no other goroutine can run.
const seededYielded = shm.MaxRank + 1

// seededEnqueue adds a runnable goroutine to the queue of its synctest bubble. The bubble's root goroutine is never in
// the queue: it runs while all other goroutines wait.
func seededEnqueue(gp *g) {
	b := seeded.bubble
	if gp.seeded.id == 0 {
		seededIdentify(gp, b)
	}
	if seeded.preempted == gp.seeded.id {
		seeded.preempted = 0
	} else if seeded.run.ModuleLen != 0 && seeded.run.Started != 0 { // the run records points and wake-ups
		systemstack(func() { seededWake(gp) })
	} else if seededLogs() {
		systemstack(func() { seededLogWake(gp) })
	}
	if gp.seeded.rank != 0 && seededUsed() >= seededMaxRanked {
		gp.seeded.rank = 0
	}
	if gp.seeded.rank != 0 && gp.seeded.delayed == 0 {
		gp.seeded.delay(int64(gp.seeded.rank))
	}
	if gp == seeded.collecting { // it collects garbage, and no other goroutine may run meanwhile
		seeded.collectorReady = true
	} else {
		b.seeded.runnable.push(gp)
	}
}

// seededUsed returns the step count against which delays expire. Points count, too: a goroutine that polls without
// blocking passes a thousand points per step, and would otherwise use up the test's budget during a single delay.
func seededUsed() uint64 {
	if seededFirstModel() { // a replay of a stored failure from an early release, which counted only steps
		return seeded.run.Steps
	}
	return seeded.run.Steps + seeded.run.Points/seededStepPoints
}

// delay lets other goroutines run before this one. place is its priority among the delayed goroutines.
func (s *seededG) delay(place int64) {
	limit := uint64(seededMaxYield)
	if seeded.expired >= seededMaxExpired {
		limit = seededMinYield
	}
	s.delayed = seededUsed() + limit
	s.place, s.long = place, false
}

// seededRunnable reports whether a goroutine of the program can run.
func seededRunnable() bool {
	if seeded.collecting != nil {
		return seeded.collectorReady
	}
	return seeded.bubble != nil && !seeded.bubble.seeded.runnable.empty()
}

// seededDequeue removes the goroutine that runs next from the queue.
func seededDequeue() *g {
	b, run := seeded.bubble, seeded.run
	if b == nil {
		return nil
	}
	seededLogBlock()
	if gp := seeded.collecting; gp != nil {
		if !seeded.collectorReady {
			return nil
		}
		seeded.collectorReady = false
		return seededEndDelay(gp)
	}
	seededNotice() // wakes the goroutines whose descriptors have become ready
	if b.seeded.runnable.empty() {
		return nil
	}
	if b.seeded.exact == 0 { // exact is nonzero within a synctest.Test of the program
		seededPassTime(b)
	}
	if run.Started == 0 {
		return seededPick(b)
	}
	used := run.Steps + run.Points/seededStepPoints               // a goroutine that polls a lock has few steps
	if f := &seededFailure; f.steps != 0 && b.seeded.exact != 0 { // A synctest.Test takes no real time.
		f.time = b.now + seededTimeAfterFailure
	} else if f.steps != 0 && run.Steps > f.steps && b.now > f.time {
		run.MaxSteps, f.steps = used, 0
	}
	if run.MaxSteps != 0 && used >= run.MaxSteps && readgstatus(b.root) == _Gwaiting && b.active == 0 {
		return seededExhaust(b)
	}
	gp := seededPick(b)
	if seededLogs() {
		seededLogRun(gp)
	}
	run.Steps++
	run.Virtual = uint64(b.now - b.seeded.began)
	id, points := uint64(gp.seeded.id), uint64(gp.seeded.points)
	run.Hash = seededHash(run.Hash, id, points)
	if id != run.Latest {
		run.Order, run.Latest = seededHash(run.Order, id, points), id
		run.Changes++
		seededNoteGoroutine(gp)
	}
	return gp
}

// seededFailure has the step and the time after which a test that has failed is ended. steps is 0 if it has not failed.
var seededFailure struct {
	steps uint64
	time  int64
}

// seededNoteFailure is called at the first failed check.
func seededNoteFailure() {
	if run := seeded.run; run.Flags&shm.FlagEndsAfterFailure != 0 {
		seededFailure.steps = run.Steps + seededStepsAfterFailure
		seededFailure.time = seeded.bubble.now + seededTimeAfterFailure
	}
}

// seededExhaust ends a test that has used up its steps. The bubble's root, which runs next, prints the stacks.
func seededExhaust(b *synctestBubble) *g {
	print("windtunnel: the test has not ended after ", seeded.run.MaxSteps, " steps\n")
	// Report exactly MaxSteps, so that a replay with this limit runs out of steps, too.
	seeded.run.Steps, seeded.run.MaxSteps = seeded.run.MaxSteps, 0
	b.seeded.exhausted, seeded.run.Exhausted = true, 1
	lock(&b.mu)
	b.active++ // the runtime does this whenever it wakes a bubble's root
	unlock(&b.mu)
	casgstatus(b.root, _Gwaiting, _Grunnable)
	return b.root
}

// seededPick removes the goroutine that has waited longest and is not delayed. If all are delayed, it removes the
// goroutine with the lowest seededG.place. seededDeadlines.held is the goroutine that is delayed until a timer fires.
func seededPick(b *synctestBubble) *g {
	queue := &b.seeded.runnable
	for {
		seededCheckHold(b) // ends a delay until a deadline early, if its timer was stopped or reset
		slot, allDelayed := queue.first(seededUsed())
		first := queue.at(slot)
		if !allDelayed {
			if first.seeded.delayed != 0 {
				seeded.expired++
			}
			return seededEndDelay(queue.remove(slot))
		}
		lock(&b.mu)
		next := b.timers.wakeTime()
		fires := next > 0 && next <= first.seeded.place && (b.seeded.exact == 0 || next <= b.now) // place is a time
		if fires {
			b.now = max(b.now, next)
		} else if first == seededDeadlines.held.ptr() || first.seeded.long && b.seeded.exact == 0 {
			// Advance the clock although no timer is due: the program may read the clock, and a channel timer is in no
			// timer heap until a goroutine waits on it.
			b.now = max(b.now, first.seeded.place)
		}
		unlock(&b.mu)
		if !fires {
			return seededEndDelay(queue.remove(slot))
		}
		b.timers.check(b.now, b)
	}
}

// seededEndDelay ends the delay of a goroutine that is about to run, and returns the goroutine.
func seededEndDelay(gp *g) *g {
	gp.seeded.delayed = 0
	if gp == seededDeadlines.held.ptr() {
		seededDeadlines.held = 0
	}
	return gp
}
