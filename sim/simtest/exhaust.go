package simtest

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// ExhaustOptions limits an exhaustive search. Exhaust uses the zero value.
type ExhaustOptions struct {
	// Scenario is the name in failure files. Empty means the name of the test.
	Scenario string
	// Reduce skips orders that cannot matter. The body must meet the requirement that explore.Exhaustive.Reduce
	// states.
	Reduce bool
	// Most is the maximum number of runs. Zero means explore.MaxRuns.
	Most int
	// For limits the real time. Zero means no limit.
	For time.Duration
	// Partial lets a test pass although it did not try every schedule, or could not judge every history in
	// time. By default such a test fails, because it claims to try every schedule.
	Partial bool
}

// Exhaust runs body in every order in which its tasks can run. It fails t if a run fails, or if there are too
// many orders to try them all. It logs the number of orders. explore.Exhaustive documents what it does not try.
// Use ExhaustWith to set limits.
func Exhaust(t *testing.T, body func(r *check.Run)) {
	t.Helper()
	ExhaustWith(t, ExhaustOptions{}, body)
}

// ExhaustWith is like Exhaust, with options. It returns the result of the search, which is empty after a replay
// or if a kept failure has returned. Only the flags for failure files and reports apply.
func ExhaustWith(t *testing.T, o ExhaustOptions, body func(r *check.Run)) explore.Exhausted {
	t.Helper()
	if o.Scenario == "" {
		o.Scenario = t.Name()
	}
	if _, is := rerunRequest(t); is {
		return explore.Exhausted{Scenario: o.Scenario} // the request is for another check: it names seeds
	}
	scenario, end := check.Repeated(o.Scenario, body)
	s := suite{options: Options{AllowUnjudged: o.Partial}, scenarios: []explore.Scenario{scenario}}
	end = sync.OnceFunc(end)
	defer end()
	if *simFlags.replay != "" {
		s.replay(t)
		return explore.Exhausted{Scenario: o.Scenario}
	}
	s.pipeline = s.newPipeline(t.Name())
	f := s.replayKept(t, scenario)
	var done explore.Exhausted
	var err error
	if len(f.failures) == 0 {
		done, err = s.exhaust(t, o, &f)
	}
	end()
	if err != nil {
		t.Fatal(err)
	}
	f.failures = append(f.failures, f.leaks()...)
	if err := appendReport(f); err != nil {
		t.Error(err)
	}
	f.reportTo(t)
	return done
}

// exhaust searches, and adds what is wrong to the finding.
func (s suite) exhaust(t *testing.T, o ExhaustOptions, f *finding) (explore.Exhausted, error) {
	t.Helper()
	ctx, cancel := searchContext(t)
	defer cancel()
	done, err := explore.Exhaustive{
		Scenario: s.scenarios[0], Reduce: o.Reduce, Most: o.Most, For: o.For,
	}.Explore(ctx)
	f.report.Runs = done.Schedules + done.Twins
	if err != nil {
		return done, err
	}
	t.Log(done)
	switch {
	case done.Found != nil:
		f.report.Found = []explore.Found{*done.Found}
		untilFound := explore.Report{Scenario: o.Scenario, Runs: done.Found.Index + 1, Found: f.report.Found}
		f.failures, f.shrinking = s.failuresOf(t, 0, untilFound)
	case done.Unjudged > 0 && !o.Partial:
		f.failures = []string{fmt.Sprintf("%v; %s; or say Partial\n", done, explore.UnjudgedAdvice)}
	case !done.Complete && !o.Partial:
		f.failures = []string{fmt.Sprintf("%v; make it smaller, raise Most, or say Partial\n", done)}
	}
	return done, nil
}
