package gotest

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// Examined says whether a test can be searched.
type Examined struct {
	Problem string        `json:"-"`                  // why it cannot be searched; empty if it can
	Notes   []string      `json:"notes,omitempty"`    // what it wanted from outside: "refused tcp 192.0.2.1:80"
	Took    time.Duration `json:"took_ns"`            // real time of a run
	Points  uint64        `json:"points"`             // how often its goroutines synchronise
	Steps   uint64        `json:"steps"`              // how often one was picked to run
	Alone   bool          `json:"alone,omitempty"`    // no other goroutine ran beside that of the test
	EndsAll bool          `json:"ends_all,omitempty"` // no goroutine was left when the test had ended
	// Fails says that the problem is a failure of the test.
	Fails bool `json:"-"`
	// Left is where goroutines were that were left: "cache.(*Cache).clean at cache.go:12".
	Left []string `json:"left,omitempty"`
	// Found is a failure that needs no delay, and that plain go test does not report: a data race, whose order it may
	// never have, a broken assertion, which it ignores, or any failure of a cluster, which it skips.
	Found *explore.Found `json:"-"`
	// Programs reports that the test makes up programs by package sim/ops.
	Programs bool `json:"programs,omitempty"`
	// Cluster reports that it starts nodes by package sim/cluster.
	Cluster bool `json:"cluster,omitempty"`
	// Assertions has what those of its programs have reported.
	Assertions []overlay.Assertion `json:"assertions,omitempty"`
	// Skipped has the test or those of its subtests that skip themselves, if it has servers on localhost.
	Skipped []nodes.Skip `json:"-"`
}

// minTimeout is long enough for a test on a busy machine.
const minTimeout = time.Minute

// aloneChanges is how often another goroutine than before runs in a test without any of its own: that of the test, and
// before and after it those of package testing.
const aloneChanges = 3

// Examine runs the test twice without delays, each time for at most limit.
func (t Test) Examine(ctx context.Context, limit time.Duration) (e Examined) {
	t.Timeout = limit
	top, below, subtests := strings.Cut(t.Name, "/")
	if subtests { // only their names in the output show that there are some
		t.Args = append(slices.Clone(t.Args), "-test.v")
	}
	var first overlay.Result
	var took time.Duration // of the latest run: the first one may have built programs
	defer func() { e.Took = took }()
	for i := range 2 {
		started := time.Now()
		r, err := t.run(ctx, choice.NewReplayer(nil, nil), choice.Schedule{}, false)
		took = time.Since(started)
		switch {
		case err != nil:
			return Examined{Problem: err.Error()}
		case r.TimedOut:
			problem := fmt.Sprintf("a run takes longer than %v", limit.Round(time.Second))
			return Examined{Problem: problem, Notes: r.Notes}
		case !r.Passed:
			outcome := t.outcome(r, false)
			f, name := outcome.Failure, t.Package.Path+"."+t.Name
			file := explore.NewFile(name, explore.Random.Name, 0, outcome, explore.Choices{})
			if IsRace(file) || r.Nodes > 0 || breaksAssertion(r) {
				found := &explore.Found{Times: 1, Outcome: outcome, File: file}
				return Examined{Notes: r.Notes, Found: found, Cluster: r.Nodes > 0, Assertions: r.Assertions}
			}
			problem := fmt.Sprintf("it fails when it runs alone, without any delay: %s: %s", f.Key, f.Message)
			return Examined{Problem: problem, Fails: true, Notes: r.Notes, Assertions: r.Assertions}
		case !r.Ran:
			return Examined{Problem: "there is no such test"}
		case subtests && !bytes.Contains(r.Output, []byte("=== RUN   "+top+"/")):
			return Examined{Problem: noSubtest(below)}
		case i == 0:
			first, t.Cluster = r, r.Nodes > 0
		case r.Hash != first.Hash:
			return Examined{Problem: "two runs with one seed were different", Notes: r.Notes}
		}
	}
	e = Examined{
		Notes: first.Notes, Points: first.Points, Steps: first.Steps, Alone: first.Changes <= aloneChanges,
		EndsAll: first.Left == 0, Left: t.left(first), Cluster: t.Cluster, Assertions: first.Assertions,
	}
	if playsPrograms(first) { // they leave goroutines behind
		e.Programs, e.Alone, e.EndsAll, e.Left = true, false, false, nil
	}
	return e
}

// noSubtest explains that a pattern selects no subtest. It may be the name of one, in which some characters need a
// backslash.
func noSubtest(pattern string) string {
	problem := fmt.Sprintf("it has no subtest that matches %q", pattern)
	if name := quoted(pattern); name != pattern && !strings.Contains(pattern, `\`) {
		problem += fmt.Sprintf("; if that is a name, write '%s'", name)
	}
	return problem
}

// maxProgramSteps is enough for calls that poll until the patience of Check ends. Its programs also share their clock
// with what earlier ones have left behind.
const maxProgramSteps = 3e7

// spareSteps is how many more steps than usual a test may have in any case.
const spareSteps = 1_000_000

// MaxSteps returns how many steps a run of the search may have. A test with more waits for something that never
// happens, while its timers go on.
func (e Examined) MaxSteps() uint64 {
	if e.Programs { // the examined run has played none
		return maxProgramSteps
	}
	return spareSteps + 100*e.Steps
}

// Configure returns the examined test with the limits and settings for its search.
func (e Examined) Configure(t Test) Test {
	t.Timeout, t.Points, t.MaxSteps = e.TimeoutOf(), e.Points, e.MaxSteps()
	t.EndsAll, t.Programs, t.Cluster = e.EndsAll, e.Programs, e.Cluster
	return t
}

// TimeoutOf returns how long a run of the search may take.
func (e Examined) TimeoutOf() time.Duration { return max(minTimeout, 40*e.Took) }
