package provoke

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
	"github.com/windtunnel/windtunnel/internal/search/gotest/planner"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// A Challenge tries to break a fix. A sleep or a few retries hide a race from short delays, so a Challenge delays one
// goroutine for longer than the whole test takes, and then looks for the shortest delay that brings the failure back. A
// race with a narrow window needs several long delays: one delay that outlasts the sleep, and the failure's original
// delays, lengthened to outlast that delay.
type Challenge struct {
	Planner Planner // has the lines at which the failure needed delays, if any
	Package gotest.Package
	Usual   overlay.Result // a run without delays, with the stacks of its points
	Longest time.Duration  // No delay needs to be longer than max(Longest, 1.28 s).
	Seed    uint64
	// Before is how long the test took when it failed without a long delay, or 0 if the failure needed a long delay.
	Before time.Duration
	// Try makes a run. ok is false if no run was made, which ends the challenge.
	Try func(planner.Plan) (_ Trial, ok bool)
}

// A Trial is how a run of a Challenge has ended.
type Trial struct {
	Fails, Recurs bool // whether the run has a failure, and whether that is the recorded one
	// The runtime has rejected an operation of the program, which a mere timeout cannot explain.
	Crashes bool
	OldWait bool          // The run fails only because a delay exceeds a wait that the fix has not changed.
	Took    time.Duration // virtual time until the test has ended
}

// Outlasted is the result of a Challenge.
type Outlasted struct {
	Runs    int           `json:"runs"`
	Longest time.Duration `json:"longest_ns"`
	// Needed is the shortest delay at Place (a file and line) that has brought the failure back, or 0 if none has.
	Needed time.Duration `json:"needed_ns,omitempty"`
	Place  string        `json:"place,omitempty"`
	// Others is the number of further delays of that length that the run may have had.
	Others int `json:"other_delays,omitempty"`
	// Slower is how much longer the test waits than when it failed, in whole milliseconds of virtual time.
	Slower time.Duration `json:"slower_ns,omitempty"`
	// Broken reports that the fix does not work: a busy machine can cause the Needed delay, or the test sleeps instead
	// of waiting.
	Broken     bool         `json:"broken,omitempty"`
	BeforeLock bool         `json:"-"`                    // Place locks a mutex whose critical section is too small.
	Incomplete bool         `json:"incomplete,omitempty"` // Try has ended the challenge.
	Plan       planner.Plan `json:"-"`                    // the run with the Needed delay
	// Other describes a run with another failure that may be the same bug, or is nil. That failure is a crash, or
	// follows a delay that is at a line of the recorded failure and short enough to occur on a busy machine.
	Other *Outlasted `json:"-"`
}

const (
	attempts      = 100 // runs with one long delay
	lockAttempts  = 200 // runs with a delay before each lock
	jointAttempts = 200 // runs with several long delays
	// longestKind is the kind of a delay of 82 s. The kinds above overlay.Deadline each last twice as long as the
	// previous kind, as stalls do. They are valid only in a shm.Target: a failure file cannot have them.
	longestKind = overlay.Deadline + 5
)

func lengthOf(kind overlay.Kind) time.Duration {
	return shm.MinStallTime << (max(kind, overlay.MinStall) - overlay.MinStall)
}

// ladder returns the kinds of delays in the order of their lengths, up to the first kind that is longer than longest.
func ladder(longest time.Duration) (kinds []overlay.Kind) {
	for kind := overlay.Yield; kind <= longestKind; kind++ {
		if kind == overlay.Deadline {
			continue
		}
		kinds = append(kinds, kind)
		if kind >= overlay.MaxLongStall && lengthOf(kind) > longest {
			break
		}
	}
	return kinds
}

// Run makes the runs of the challenge.
func (a Challenge) Run() (o Outlasted) {
	kinds, lines := ladder(a.Longest), a.lines()
	o.Longest = lengthOf(kinds[len(kinds)-1])
	if a.Before > 0 {
		o.Slower = max(0, verdict.Duration(a.Usual)-a.Before).Truncate(time.Millisecond)
	}
	for i := 0; i < attempts && !o.Broken && !o.Incomplete; i++ {
		plan, place, ok := a.plan(i, lines)
		if !ok {
			break
		}
		if needed := a.descend(&o, attempt{Plan: plan, long: 1, place: place}, kinds); needed >= 0 {
			o.Place, kinds = place, kinds[:needed] // Longer delays would only show the same limit.
		}
	}
	for _, t := range a.Planner.targets {
		for _, late := range a.lateAttempts(t) {
			if o.Needed == 0 && !o.Incomplete && a.descend(&o, late, kinds) >= 0 {
				o.Place = t.place
			}
		}
	}
	a.delayBeforeLocks(&o, lines)
	for i := 0; i < jointAttempts && o.Needed == 0 && !o.Incomplete && len(lines) > 0; i++ {
		joint := a.jointAttempt(i, lines)
		if a.descend(&o, joint, kinds) >= 0 {
			o.Place = joint.place
		}
	}
	return o
}

// delayBeforeLocks repeats the delays of the failure, with one delay moved to a Lock call just above its line. This
// exposes a fix that locks only that line: a delay inside the lock is harmless, but a value read before the lock can
// still be stale.
func (a Challenge) delayBeforeLocks(o *Outlasted, lines []line) {
	const maxDistance = 3 // in lines
	for i, t := range a.Planner.targets {
		span := t.Spans[0]
		at := slices.IndexFunc(lines, func(l line) bool {
			distance := int(span.First) - l.Line
			return l.locks && shm.HashFile(l.File) == span.File && distance > 0 && distance <= maxDistance
		})
		// A target with Ranks sets the priority of goroutines, instead of delaying them at a line.
		for n := 0; at >= 0 && t.Ranks == 0 && n < lockAttempts && !o.Broken && !o.Incomplete; n++ {
			plan := a.Planner.Plan(explore.SeedAt(a.Seed, attempts+n+1))
			moved := &plan.Targets[i]
			moved.Spans[0].First, moved.Spans[0].Last = uint64(lines[at].Line), uint64(lines[at].Line)
			trial, ok := a.Try(plan)
			o.Incomplete = !ok
			if ok {
				o.Runs++
			}
			if trial.Recurs {
				o.Broken, o.BeforeLock, o.Plan, o.Place = true, true, plan, a.placeOf(lines[at])
				o.Needed, o.Others = lengthOf(overlay.Kind(moved.Kind)), len(plan.Targets)-1
			}
		}
	}
}

// An attempt is a run with several targets (lines at which goroutines are delayed), of which the first ones have one
// long delay each.
type attempt struct {
	planner.Plan
	long  int    // the number of targets that have a long delay
	skip  int    // how often the first target's lines are passed before its delay
	place string // the source position of the first target
}

// lateAttempts returns an attempt for each of the last executions of a line of the failure. A race with a shutdown
// needs a delay there, but a single random delay usually hits an earlier execution.
func (a Challenge) lateAttempts(t target) (late []attempt) {
	const early, last = 4, 32
	// A target delays one in Every executions of its lines, and injects at Most so many delays. A Quiet plan has no
	// random delays, and Conditions repeats the time of day and the short reads of the recorded failure.
	t.Every = 1
	for skip := t.points; t.Ranks == 0 && skip >= max(early, t.points-last); skip-- {
		plan := planner.Plan{Seed: a.Seed, Quiet: true, Conditions: a.Planner.choices, Targets: []shm.Target{t.Target}}
		late = append(late, attempt{plan, 1, skip, t.place})
	}
	return late
}

// descend shortens the long delays of an attempt until the test passes. It returns the index of the shortest kind with
// the recorded failure, or -1. Long delays fail any test that has a timeout, so a different failure becomes o.Other
// only if it is a crash, or if isLikeRecorded is true.
func (a Challenge) descend(o *Outlasted, tried attempt, kinds []overlay.Kind) (needed int) {
	try := func(kind overlay.Kind) Trial {
		trial, ok := a.Try(tried.with(kind))
		o.Incomplete = o.Incomplete || !ok
		if ok {
			o.Runs++
		}
		return trial
	}
	var passing Trial
	at, needed := len(kinds)-1, -1
	for ; at >= 0; at-- {
		passing = try(kinds[at])
		if !passing.Fails {
			break
		}
		if passing.OldWait { // A shorter delay may still show a sleep of the fix.
			continue
		}
		if passing.Recurs {
			needed = at
		} else if length := lengthOf(kinds[at]); passing.Crashes || a.isLikeRecorded(tried, length) {
			o.Other = &Outlasted{
				Longest: o.Longest, Needed: length, Place: tried.place, Others: tried.long - 1, Broken: true,
				Plan: tried.with(kinds[at]),
			}
		}
	}
	if needed < 0 {
		return -1
	}
	o.Needed, o.Plan, o.Others = lengthOf(kinds[needed]), tried.with(kinds[needed]), tried.long-1
	o.Broken = o.Needed*time.Duration(tried.long) <= planner.MaxBusyStall.Stall()
	if !o.Broken && tried.long == 1 {
		// The control run: a test that waits ends later if the goroutine is delayed, and a test that sleeps does not.
		control := try(overlay.Yield)
		margin := lengthOf(kinds[max(at, 0)]) / 2
		sleeps := !o.Incomplete && at == needed-1 && !control.Fails && passing.Took-control.Took < margin
		// If the test took as long when it failed, the sleep was there before the fix, and does not count against it.
		o.Broken = sleeps && (a.Before == 0 || (control.Took-a.Before).Abs() >= margin)
	}
	return needed
}

// isLikeRecorded reports whether an attempt has a single delay, short enough to occur on a busy machine, at a line of
// the recorded failure. If the failure has no known line, any line qualifies.
func (a Challenge) isLikeRecorded(tried attempt, length time.Duration) bool {
	isAimed := func(t target) bool { return t.Ranks == 0 }
	isTried := func(t target) bool { return t.place == tried.place }
	return tried.long == 1 && length <= planner.MaxBusyStall.Stall() &&
		(slices.ContainsFunc(a.Planner.targets, isTried) || !slices.ContainsFunc(a.Planner.targets, isAimed))
}

// with returns the attempt's plan, with its long delays set to kind.
func (a attempt) with(kind overlay.Kind) planner.Plan {
	a.Targets = slices.Clone(a.Targets)
	for i := range a.long {
		a.Targets[i].Kind, a.Targets[i].Most = uint64(kind), 1
	}
	if a.skip > 0 { // A target without a kind uses up the skipped executions, and delays nothing.
		a.Targets = slices.Insert(a.Targets, 0, shm.Target{Spans: a.Targets[0].Spans, Every: 1, Most: uint64(a.skip)})
	}
	return a.Plan
}

// line is a line of the module, with the number of points that the run without delays has there.
type line struct {
	overlay.Frame
	points int
	locks  bool // whether the line locks a mutex
}

// lines returns the lines of the module at which the run without delays can be delayed, the latest first.
func (a Challenge) lines() (lines []line) {
	index := map[overlay.Frame]int{}
	for _, point := range slices.Backward(narrative.Points(a.Usual)) {
		own := narrative.OwnFrame(a.Package, point.Stack)
		if own < 0 || point.Point == 0 {
			continue
		}
		frame := point.Stack[own]
		if _, ok := index[frame]; !ok {
			index[frame], lines = len(lines), append(lines, line{Frame: frame})
		}
		l := &lines[index[frame]]
		l.points++
		l.locks = l.locks || own > 0 && strings.HasSuffix(point.Stack[own-1].Function, "Lock")
	}
	return lines
}

// plan returns the run of an attempt, and the source position of its first target, which has the long delay. Attempts
// alternate between the failure's lines and other lines: a fix may have moved the race, and some failures need no
// delay.
func (a Challenge) plan(attempt int, lines []line) (plan planner.Plan, place string, ok bool) {
	seed := explore.SeedAt(a.Seed, attempt+1)
	random := rand.New(rand.NewPCG(seed, 1))
	plan = a.Planner.Plan(seed)
	plan.Quiet = true
	var aimed []int
	for i, t := range plan.Targets {
		if t.Ranks == 0 {
			aimed = append(aimed, i)
		}
	}
	if len(aimed) > 0 && (attempt%2 == 0 || len(lines) == 0) {
		i := aimed[random.IntN(len(aimed))]
		plan.Targets[0], plan.Targets[i] = plan.Targets[i], plan.Targets[0]
		return plan, a.Planner.targets[i].place, true
	}
	if len(lines) == 0 {
		return plan, "", false
	}
	if len(aimed) > 0 {
		attempt, plan.Targets = attempt/2, nil
	}
	l := lines[attempt%len(lines)]
	plan.Targets = slices.Insert(plan.Targets[:min(len(plan.Targets), shm.MaxTargets-1)], 0, l.target(random))
	return plan, a.placeOf(l), true
}

// jointAttempt returns an attempt with long delays at one of the given lines, and at the lines of the failure. In some
// attempts a second random line replaces the failure's lines, because a fix may have moved the race.
func (a Challenge) jointAttempt(number int, lines []line) attempt {
	seed := explore.SeedAt(^a.Seed, number+1)
	random := rand.New(rand.NewPCG(seed, 1))
	plan, l := a.Planner.Plan(seed), lines[number%len(lines)]
	others := slices.DeleteFunc(plan.Targets, func(t shm.Target) bool { return t.Ranks != 0 })
	if len(others) == 0 || random.IntN(4) == 0 {
		others = []shm.Target{lines[random.IntN(len(lines))].target(random)}
	}
	plan.Quiet, plan.Targets = true, slices.Insert(others[:min(len(others), shm.MaxTargets-1)], 0, l.target(random))
	return attempt{Plan: plan, long: len(plan.Targets), place: a.placeOf(l)}
}

// target returns a target that delays a random execution of the line.
func (l line) target(random *rand.Rand) shm.Target {
	t := shm.Target{Seed: random.Uint64(), Every: uint64(1 + random.IntN(l.points))}
	t.Spans[0] = shm.Span{File: shm.HashFile(l.File), First: uint64(l.Line), Last: uint64(l.Line)}
	return t
}

func (a Challenge) placeOf(l line) string {
	return fmt.Sprintf("%s:%d", a.Package.Relative(l.File), l.Line)
}

// Delay describes what has brought the failure back: "20ms at a.go:7".
func (o Outlasted) Delay() string {
	if o.Others > 0 {
		return fmt.Sprintf("%v at %s and at up to %s", o.Needed, o.Place, textfmt.Plural(o.Others, "other line"))
	}
	return fmt.Sprintf("%v at %s", o.Needed, o.Place)
}

// Replayable reports whether a failure file can have the run that has brought the failure back.
func (o Outlasted) Replayable() bool { return o.Needed <= overlay.MaxLongStall.Stall() }
