package recheck

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/guide"
	"github.com/windtunnel/windtunnel/internal/gotest/message"
	"github.com/windtunnel/windtunnel/internal/gotest/provoke"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// challenge tries to break a fix by long delays, until a time. The answer has the failure if that succeeds. The faults
// of a cluster and the programs of ops.Check belong to no line of source, so their tests get no such runs.
func (t goTest) challenge(ctx context.Context, p provoke.Planner, until time.Time) (o provoke.Outlasted, a Answer) {
	s, cause := t.session, verdict.CauseOf(t.session.File)
	test, _, err := t.engine.Recorded(s.File)
	if err != nil || test.Programs || test.Cluster || test.With != nil {
		return o, Answer{Problem: err}
	}
	usual, err := test.Run(ctx, run.Options{Describe: true, Operations: true})
	if err != nil {
		return o, Answer{Problem: err}
	}
	c := provoke.Challenge{Planner: p, Package: test.Package, Usual: usual.Result, Seed: s.Seed}
	if verdict.SymptomOf(cause) != verdict.Leak { // A goroutine that sleeps long after its test looks like a leak.
		c.Longest = verdict.Duration(usual.Result)
	}
	if !explain.NeedsLongDelays(cause, s.File.Choices) {
		c.Before, _ = time.ParseDuration(s.File.Failure.At) // The file is valid.
	}
	makeRun := func(plan guide.Plan) (run.Planned, run.Result) {
		ran := run.Planned{Test: test, Plan: plan}
		ran.Scenario, ran.Seed, ran.Index = s.File.Scenario, plan.Seed, 1 // The run with the index 0 is made twice.
		r, _ := ran.Make(ctx)
		return ran, r
	}
	c.Try = func(plan guide.Plan) (provoke.Trial, bool) {
		if time.Now().After(until) {
			return provoke.Trial{}, false
		}
		ran, r := makeRun(plan)
		trial := provoke.Trial{Fails: r.Failure != nil, Recurs: s.recurs(r.Failure), Took: verdict.Duration(r.Result)}
		return trial, len(ran.Outcome.Unknown) == 0
	}
	o = c.Run()
	o.Broken = o.Broken || o.Needed > 0 && run.IsFault(cause) // No timeout excuses a data race.
	if !o.Broken {
		return o, a
	}
	ran, r := makeRun(o.Plan)
	if r.Failure == nil {
		return o, Answer{Problem: fmt.Errorf("a run with a delay of %v has failed only once", o.Needed)}
	}
	a.add(fileFailureOf(r.Failure), true, 0, "")
	if !o.Replayable() {
		return o, a
	}
	if found := ran.Record(ctx); found.Diverged == nil && !found.Outcome.Failure.Blocked {
		a.path, a.Problem = found.File.Write(filepath.Join(s.scratch, "challenge"))
		described, _ := test.Describe(ctx, found.File.Choices) // Without it, the place may be a whole function.
		for _, d := range described.Delays {
			if d.Stall == o.Needed && d.File != "" {
				o.Place = d.Place.String()
			}
		}
	}
	return o, a
}

// recurs reports whether the failure of a run with a long delay is the recorded one. A check must also have its
// message, because the delay may cause a timeout at the same line.
func (s *session) recurs(f *explore.Failure) bool {
	if f == nil || !s.isWanted(fileFailureOf(f)) {
		return false
	}
	hasMessage := verdict.IsWrongResult(f) && !f.Invariant || verdict.SymptomOf(f) == verdict.Panics
	return !hasMessage || !message.Of(f.Message).Differs(message.Of(s.File.Failure.Message))
}

func fileFailureOf(f *explore.Failure) explore.FileFailure {
	return explore.FileFailure{Key: f.Key, Invariant: f.Invariant, Function: f.Function, Message: f.Message}
}

// describeLimit says what the long delays have shown about a fix that they have not broken.
func describeLimit(o provoke.Outlasted) string {
	if o.Needed > 0 {
		return "only a delay of " + o.Delay() + " brings the failure back, which is more than a busy machine has"
	}
	text := fmt.Sprintf("%s with delays of up to %v do not bring the failure back",
		textfmt.Plural(o.Runs, "more run"), o.Longest)
	if o.Slower > 0 {
		text += fmt.Sprintf("; the test waits %v longer than its failing run: if your fix has added a sleep, "+
			"a race that needs several delays may still hide behind it", o.Slower)
	}
	return text
}
