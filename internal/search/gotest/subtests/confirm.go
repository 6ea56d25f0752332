package subtests

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

const (
	maxAttempts   = 16 // attempts to repeat a failure in the suite, each with other random numbers
	maxRounds     = 3  // rounds per attempt: a run may reach the code of a delay only after an earlier delay
	minSearchRuns = 60 // the least number of runs of a search for the failure in the suite
	shrinkTime    = 20 * time.Second
	attemptTime   = time.Minute // No attempt begins when the runs have used this much; see run.Result.Used.

	// The neighbors of a subtest are the first and last subtests of its suite, which may set up and tear down, and the
	// subtests just before it.
	firstNeighbors, previousNeighbors, lastNeighbors = 4, 8, 2
)

// Companions returns the selections of a suite's subtests in which the failure of one subtest is checked, the best
// first. The first selection has all subtests that are not broken, that is, that have neither failed nor hung; it is
// left out if the suite is slow. The next has only the subtest's neighbors that are not broken.
func (l List) Companions(suite run.Test, name string, slow bool) (selections []run.Test) {
	usable := slices.DeleteFunc(slices.Clone(l.Subtests), func(s Subtest) bool { return s.Broken && s.Name != name })
	switch {
	case slow:
	case len(usable) == len(l.Subtests):
		selections = append(selections, suite)
	default:
		selections = append(selections, Only(suite, usable...))
	}
	at := slices.IndexFunc(usable, func(s Subtest) bool { return s.Name == name })
	var neighbors []Subtest
	for i, s := range usable {
		if i < firstNeighbors || at-previousNeighbors <= i && i <= at || i >= len(usable)-lastNeighbors {
			neighbors = append(neighbors, s)
		}
	}
	return append(selections, Only(suite, neighbors...))
}

// TryInSuite finds out whether the failure of a subtest that has run alone also happens among its companions, with
// delays at the same operations or in a short search. The first selection whose runs have a result decides.
func TryInSuite(ctx context.Context, alone run.Test, found explore.Found, companions []run.Test) account.Outcome {
	cause, choices := found.Outcome.Failure, found.File.Choices
	if cause.Blocked { // A blocked run is killed, so its delays are not known.
		return account.Unclear
	}
	shrunk, err := explore.Shrinking{For: shrinkTime, Parallel: 1}.Shrink(ctx, alone.Scenario(ctx).Body, found.File)
	if err == nil {
		choices = shrunk.File.Choices
	}
	r, err := alone.Trace(ctx, choices)
	if err != nil {
		return account.Unclear
	}
	f := failure{cause: cause, anchors: anchorsOf(r.Result), conditions: explore.Choices{}}
	// searchIn adds delays in maxPeriods parts of a run: the subtest, the setup and the teardown. For each part, it
	// gets as many runs as it took to find the failure.
	f.sites, f.runs = sitesOf(r.Visits), minSearchRuns+maxPeriods*found.Index
	for key, answer := range choices {
		if _, isDelay := gotest.DelayOf(key, answer); !isDelay {
			f.conditions[key] = answer
		}
	}
	for _, t := range companions {
		t.Timeout, t.MaxSteps = alone.Timeout, alone.MaxSteps+run.SpareSteps
		t.EndsAll = verdict.SymptomOf(cause) == verdict.Leak // a goroutine that outlives the test is a failure
		outcome := f.repeatIn(ctx, t)
		if outcome == account.Gone {
			outcome = f.searchIn(ctx, t)
		}
		if outcome != account.Unclear {
			return outcome
		}
	}
	return account.Unclear
}

// failure is what another selection of subtests needs to repeat a failure.
type failure struct {
	cause      *explore.Failure
	anchors    []anchor        // the failing run's delays, in a form that also fits other selections
	conditions explore.Choices // the failing run's choices other than delays
	sites      map[uint32]bool // the call sites that the failing run has visited
	runs       int             // the number of runs for searchIn; more if the failure was hard to find
}

// repeatIn finds out whether a test has the failure. The outcome is account.StillFails if it does, account.Gone if it
// does not, and account.Unclear if the test is too long to trace.
func (f failure) repeatIn(ctx context.Context, t run.Test) account.Outcome {
	seed := choice.Choice{Kind: choice.Seed, Stream: choice.NewStream(choice.Seed, "program")}.Key()
	for attempt, used := 0, time.Duration(0); attempt < maxAttempts && used < attemptTime; attempt++ {
		conditions := maps.Clone(f.conditions)
		// A goroutine's random numbers for select and maps depend on the goroutine's number, which differs in this
		// selection. So try other seeds.
		if attempt > 0 {
			conditions[seed] = attempt
		}
		choices := conditions
		for round := range 1 + maxRounds {
			r, err := t.Trace(ctx, choices)
			if err == nil && r.Failure.Same(f.cause) {
				return account.StillFails
			}
			if err != nil || r.TimedOut || attempt+round == 0 && len(r.Visits) == shm.MaxVisits {
				return account.Unclear
			}
			used += r.Used()
			next := maps.Clone(conditions)
			for _, d := range treeOf(r.Visits).resolve(f.anchors, attempt) {
				next[gotest.ChoiceOf(d).Key()] = int(d.Kind)
			}
			if maps.Equal(next, choices) {
				break
			}
			choices = next
		}
	}
	return account.Gone
}
