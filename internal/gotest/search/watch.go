package search

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// searchWatch prints what happens during a search.
type searchWatch struct {
	search           *Engine
	started, printed time.Time
	runs, failed     int
	noticed          map[string]bool // It is by package and key, because many tests may fail in one place.
}

// saw is called with each run.
func (w *searchWatch) saw(ran explore.Ran) {
	w.runs++
	w.search.Recorder.Saw(ran)
	if ran.Outcome.Failure != nil {
		w.failed++
		w.search.failing.add(ran)
	}
	if time.Since(w.printed) > 5*time.Second {
		w.printed = time.Now()
		fmt.Fprintf(w.search.Err, "%v: %s, %d of them failed\n",
			time.Since(w.started).Round(time.Second), textfmt.Plural(w.runs, "run"), w.failed)
	}
}

// newFailure is called with the first failure of each key of a test.
func (w *searchWatch) newFailure(scenario string, found explore.Found) {
	cause := found.Outcome.Failure
	place := w.search.tests[scenario].Package.Path + " " + cause.Key
	w.search.recordEarly(scenario, found)
	if found.Diverged == nil && w.search.known.Find(scenario, cause) == nil && !w.noticed[place] {
		w.noticed[place] = true
		w.search.notice(scenario, found, time.Since(w.started))
	}
}

// failingRuns has the seeds of failing runs, by test and key.
type failingRuns map[string][]failingRun

type failingRun struct {
	seed   uint64
	delays int
}

// maxFailingRuns is how many are kept of each failure: those with the fewest delays, which are the easiest to reduce.
const maxFailingRuns = 4

func (f *failingRuns) add(ran explore.Ran) {
	if *f == nil {
		*f = failingRuns{}
	}
	key := ran.Scenario + " " + ran.Outcome.Failure.Key
	runs := slices.Concat((*f)[key], []failingRun{{ran.Seed, ran.Outcome.NonDefault}})
	slices.SortStableFunc(runs, func(a, b failingRun) int { return cmp.Compare(a.delays, b.delays) })
	(*f)[key] = runs[:min(len(runs), maxFailingRuns)]
}

// others returns the seeds of other runs with a failure.
func (f *failingRuns) others(scenario string, found explore.Found) []uint64 {
	var seeds []uint64
	for _, run := range (*f)[scenario+" "+found.Outcome.Failure.Key] {
		if run.seed != found.Seed {
			seeds = append(seeds, run.seed)
		}
	}
	return seeds
}

// notice prints a new failure while the search continues. When it ends, the failure is reduced and reported.
func (s *Engine) notice(scenario string, found explore.Found, after time.Duration) {
	test, cause := s.tests[scenario], found.Outcome.Failure
	message, _, _ := strings.Cut(strings.TrimSpace(cause.Message), "\n")
	fmt.Fprintf(s.Err, "new failure after %v: %s: %s\n  %s\n  repeat it: %s\n", after.Round(time.Second), scenario,
		cause.Key, message, s.repeatCommand(test, found))
}
