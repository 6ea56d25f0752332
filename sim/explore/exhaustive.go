package explore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// ExhaustiveName is the strategy name in failure files that an exhaustive search wrote.
const ExhaustiveName = "exhaustive"

// Exhaustive tries every order in which the ready tasks of a scenario can run, one schedule after the other.
// All other choices are the defaults: no faults, no stalls, base latencies. At any instant, the network and the
// timers of contexts act before the tasks. It is meant for small programs: the number of schedules grows faster
// than exponentially.
type Exhaustive struct {
	Scenario Scenario
	// Reduce skips schedules that differ from an earlier one only in the order of steps that touch nothing in
	// common: no lock, Signal, message or noted fact. It requires that tasks of the program share memory only
	// while they hold the same lock, or hand it over by a Signal or a message. In a program that violates this,
	// a reduced search may miss failures.
	Reduce bool
	// Most is the maximum number of runs. Zero means MaxRuns.
	Most int
	// For limits the real time. Zero means no limit.
	For time.Duration
}

// MaxRuns is the default maximum number of runs of an exhaustive search.
const MaxRuns = 1_000_000

// Exhausted is the result of an exhaustive search.
type Exhausted struct {
	Scenario  string
	Schedules int     // number of different schedules that were tried
	Twins     int     // runs of a reduced search that turned out to be equivalent to an earlier one
	Complete  bool    // every schedule was tried
	Reduced   bool    // Exhaustive.Reduce was set
	Covered   float64 // estimated fraction of schedules tried, if all branches are of equal size; 1 if Complete
	Deepest   int     // maximum number of decisions in a run
	Unjudged  int     // runs with a history whose check did not finish in time
	Found     *Found  // the first failure, which ended the search; nil if there was none
}

func (e Exhaustive) validate() error {
	switch {
	case e.Scenario.Name == "" || e.Scenario.Body == nil:
		return errors.New("exhaustive: Scenario needs a Name and a Body")
	case e.Most < 0:
		return fmt.Errorf("exhaustive: Most is %d, must not be negative", e.Most)
	case e.For < 0:
		return fmt.Errorf("exhaustive: For is %v, must not be negative", e.For)
	}
	return nil
}

// Explore searches until every schedule was tried, a run failed, or the limits or ctx end the search. An error
// means that the result cannot be trusted, because the body is not deterministic.
//
// A scenario under the race detector is searched twice, each time within the limits: with each sync.Pool emptied
// between tasks, which exposes data races, and with the pools left alone.
func (e Exhaustive) Explore(ctx context.Context) (Exhausted, error) {
	if err := e.validate(); err != nil {
		return Exhausted{}, err
	}
	if e.Most == 0 {
		e.Most = MaxRuns
	}
	t := &tree{reduce: e.Reduce}
	done, err := e.search(ctx, t)
	if err != nil || done.Found != nil || !t.hasDrawnMode {
		return done, err
	}
	// The body's World has asked the chooser for a race mode, which it does only under the race detector. The first
	// search had the default mode, which empties each sync.Pool between tasks. Search again with RacesLenient, which
	// leaves the pools alone.
	t = &tree{reduce: e.Reduce}
	t.mode = settings.RacesLenient
	lenient, err := e.search(ctx, t)
	if err != nil || lenient.Found != nil || done.Complete && done.Unjudged == 0 {
		return lenient, err
	}
	return done, nil
}

// search tries the schedules of a new tree.
func (e Exhaustive) search(ctx context.Context, t *tree) (Exhausted, error) {
	if e.For > 0 {
		bounded, cancel := context.WithTimeout(ctx, e.For)
		defer cancel()
		ctx = bounded
	}
	done := Exhausted{Scenario: e.Scenario.Name, Reduced: e.Reduce}
	for done.Schedules+done.Twins < e.Most && ctx.Err() == nil {
		t.begin()
		outcome := e.Scenario.Body(t, false)
		// A run in which a task has blocked outside the simulation is aborted before it has made all the decisions in
		// t.path. That does not show nondeterminism.
		givenUp := outcome.Failure != nil && outcome.Failure.Blocked
		if !givenUp && (t.diverged || t.depth < len(t.path)) {
			return done, fmt.Errorf("exhaustive search of %s, schedule %d: %w", e.Scenario.Name,
				done.Schedules+1, errDiverged)
		}
		if t.redundant {
			done.Twins++
		} else {
			done.Schedules++
		}
		done.Deepest = max(done.Deepest, t.depth)
		if len(outcome.Unknown) > 0 { // some checks ran out of time
			done.Unjudged++
		}
		if outcome.Failure != nil {
			done.Covered = t.covered()
			return done, e.rerun(t, &done, outcome)
		}
		if !t.advance() {
			done.Complete, done.Covered = true, 1
			return done, nil
		}
	}
	done.Covered = t.covered()
	return done, nil
}

// rerun runs the failing schedule again with a recorder.
func (e Exhaustive) rerun(t *tree, done *Exhausted, outcome Outcome) error {
	strategy := Strategy{Name: ExhaustiveName, New: func(uint64) choice.Chooser {
		t.begin()
		return t
	}}
	first := Ran{Scenario: e.Scenario.Name, Index: done.Schedules + done.Twins - 1, Outcome: outcome}
	found := rerunFound(e.Scenario, strategy, first)
	done.Found = &found
	if found.Diverged != nil {
		return found.Diverged
	}
	return nil
}

// String describes the result and how much was covered.
func (e Exhausted) String() string {
	schedules := counted(e.Schedules, "schedule")
	if e.Reduced {
		schedules += " that differ in what matters"
	}
	switch {
	case e.Found != nil:
		return fmt.Sprintf("failed at schedule %s", grouped(e.Schedules))
	case e.Unjudged > 0:
		return fmt.Sprintf("%s, of which %d were not judged in time", schedules, e.Unjudged)
	case e.Complete:
		return "all " + schedules + ", complete (atomics are no interleaving points)"
	}
	return fmt.Sprintf("%s, not complete: some %.2g %% of what there is", schedules, 100*e.Covered)
}

// counted returns a number with a noun, such as "1,200 schedules".
func counted(n int, what string) string {
	if n != 1 {
		what += "s"
	}
	return grouped(n) + " " + what
}

// grouped formats a number with commas between thousands.
func grouped(n int) string {
	digits := fmt.Sprint(n)
	var b strings.Builder
	for i, digit := range digits {
		if i > 0 && (len(digits)-i)%3 == 0 {
			b.WriteByte(',')
		}
		b.WriteRune(digit)
	}
	return b.String()
}
