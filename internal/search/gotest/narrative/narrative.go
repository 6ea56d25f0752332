package narrative

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Narrative describes a failing run by lines of the program's source.
type Narrative struct {
	Delays []Delay
	// Machines has what went wrong on the nodes of a cluster.
	Machines []MachineFault
	Anomaly  Anomaly // empty unless a workload has failed
	Steps    []Step  // the operations that race, or lead to the failure
	// Rivals are the operations that overtake a delayed goroutine, in this run or in the passing run that Compare is
	// given. Without a passing run, they are the operations of the failing goroutine that may have come too late.
	Rivals []Rival
	// Suspects are, in a run without delays, the operations of other goroutines on which the last operations of the
	// failing goroutine depend. A delay at one of them is likely to make the test pass.
	Suspects []overlay.Taken
	Passing  *Passing // nil until Compare is called
	Notes    []string // what the test has tried to use outside the simulation: "refused tcp 192.0.2.1:80"
	// NoTimeout reports that Compare has found a race during which only tickers or pauses expire, and no timeout.
	NoTimeout bool
	// OwnTimer is the line of a sleep or timeout in the test after which the test checks its result too early. Compare
	// sets it if it finds such a line.
	OwnTimer gotest.Place
	// Cluster is the run with its trace if the test has a cluster, and otherwise nil.
	Cluster *explore.Answer
	// Log is the output of the cluster's nodes, and LastLines the part that precedes the failure.
	Log, LastLines Log
	Statements     *Statements // nil if the test has no databases
	Conditions
	verdict.Details

	Run     overlay.Result   // the run that is described
	Failure *explore.Failure // nil if the run has passed

	narrator narrator
}

// Rival is an operation that overtakes a delayed goroutine.
type Rival struct {
	overlay.Taken
	Pass int // how often goroutines had passed its line before
}

// Passing describes a run that passes, and differs from the failing one only in its delays.
type Passing struct {
	// Delays make the test pass. They are set only if the failing run has no delays.
	Delays []Delay
	Steps  []Step // the racing operations in the order of this run
	// Subtest names the subtest that has failed first and passes now, if others still fail.
	Subtest string
	Took    time.Duration // virtual time until the end of the test
}

// narrator describes the runs of one test.
type narrator struct {
	Package gotest.Package
	Name    string
}

// Of describes a run of a test that had overlay.Run.Describe set.
func Of(p gotest.Package, test string, r overlay.Result, v verdict.Verdict) Narrative {
	t := narrator{p, test}
	a := t.narrate(r, v.Failure)
	a.Details = v.Details
	if r.Nodes == 0 {
		return a
	}
	a.Log = logOf(r.Trace)
	// A failure of cluster.Store already has the relevant output in its message.
	if f := v.Failure; f != nil && a.Store == nil {
		f = failureInTrace(r, v)
		a.LastLines = a.Log.withoutStartup(r.Guests).tail(f.At, a.EndedNode)
		a.Anomaly = anomalyOf(r.Trace, r.Records.Involved())
		a.Statements = t.statements(r, f)
	}
	return a
}

func (t narrator) narrate(r overlay.Result, f *explore.Failure) Narrative {
	r = t.withStartLines(r)
	a := Narrative{Notes: r.Notes, Run: r, narrator: t, Failure: f}
	story := t.storyteller(r)
	a.Machines, a.Conditions = t.machineFaults(r, story.source), t.conditions(r, story.source)
	a.Delays = story.delays(r)
	failing := t.timeline(r)
	goroutine, end := failing.failure(f)
	if len(r.Delays) > 0 || goroutine != 0 && a.Usual() { // Usual: the run has the conditions of the baseline.
		a.Steps = story.failingSteps(failing, nil, racesOf(r.Delays, failing, nil), f)
	}
	if len(r.Delays) == 0 && goroutine != 0 {
		s := newSelection(failing, end)
		// Go backwards through the last operations of the failing goroutine.
		for _, i := range s.around(goroutine, end-1, -1, maxNear) {
			if other := s.influencingEvent(i); other >= 0 {
				a.Suspects = append(a.Suspects, s.pointOf(other))
				a.Rivals = append(a.Rivals, Rival{s.pointOf(i), t.passOf(r, s.pointOf(i))})
			}
		}
	}
	return a
}

// Compare describes the race by the difference from a passing run. Only one of the two runs may have delays.
func (a *Narrative) Compare(r overlay.Result) {
	r = a.narrator.withStartLines(r)
	story := a.narrator.storyteller(a.Run, r)
	failing, passing := story.timeline(a.Run), story.timeline(r)
	races := slices.Concat(racesOf(a.Run.Delays, failing, passing), racesOf(r.Delays, passing, failing))
	a.Steps = story.failingSteps(failing, passing, races, a.Failure)
	a.Passing = &Passing{Delays: story.delays(r), Steps: story.passingSteps(passing, races), Took: verdict.Duration(r)}
	failed, _ := failing.failure(a.Failure)
	overtaken := slices.ContainsFunc(races, func(r race) bool { return len(r.rivals) > 0 })
	a.NoTimeout = overtaken && failed != 0 && story.onlyUsualTimers(a.Run, r, failed)
	if at, ok := story.ownTimer(a.Run, failed); ok && a.Failure != nil && verdict.IsWrongResult(a.Failure) {
		a.OwnTimer = gotest.Place{File: story.Package.Relative(at.file), Line: at.number}
	}
	a.Rivals = nil
	for _, race := range races {
		with := a.Run
		if race.with.timeline == passing {
			with = r
		}
		for _, point := range race.overtaking() {
			a.Rivals = append(a.Rivals, Rival{point, story.passOf(with, point)})
		}
	}
}

// storyteller returns a storyteller, which turns events into the steps of a report. It gives a goroutine the same name
// in all of the runs. Its thinLines are a cache of the source lines of thin wrapper functions.
func (t narrator) storyteller(runs ...overlay.Result) storyteller {
	var points []overlay.Taken
	for _, r := range runs {
		operations, stacks := operationsOf(r)
		seen := map[pointID]bool{}
		for _, o := range operations {
			if id := (pointID{o.Goroutine, o.Stack}); o.Stack != 0 && !seen[id] {
				seen[id] = true
				point := stacks[o.Stack]
				point.Goroutine, point.Point = o.Goroutine, max(o.Point, 1)
				points = append(points, point)
			}
		}
		points = append(points, r.Delays...)
	}
	return storyteller{t, t.namesOf(points), gotest.Source{}, thinLines{}}
}
