package flaky

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/findings/settings"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// delays says for how long a stage delays goroutines.
type delays string

const (
	short delays = "short delays"
	busy  delays = "the delays of a busy machine"
	long  delays = "--long-delays"
)

// A stage is one kind of search.
type stage struct {
	delays delays
	race   bool
	whole  bool // A subtest runs with the others of its test.
}

func (s stage) String() string {
	text := string(s.delays)
	if s.race {
		text += " and --race"
	}
	if s.whole {
		text += " in the whole test"
	}
	return text
}

// weightOf returns the weight of some stages, by which they divide the time.
func weightOf(stages ...stage) (sum float64) {
	for _, s := range stages {
		switch {
		case s.whole, s.delays == long:
			sum++
		case s.race:
			sum += 2
		default:
			sum += 4
		}
	}
	return sum
}

// stagesOf returns the searches for a target, the cheapest first: the race detector needs another build, and slows
// each run down. Long delays come last, because they fail most tests that have a timeout. Flags that the user has set
// apply to all, and so does --race if the log has a data race.
func stagesOf(t Target, c search.Config) (stages []stage) {
	race := c.Race || t.hasDataRace()
	for _, s := range []stage{
		{delays: short}, {delays: busy}, {delays: short, race: true}, {delays: busy, race: true},
		{delays: busy, whole: true}, {delays: short, race: true, whole: true}, {delays: long},
	} {
		s.race, s.whole = s.race || race, s.whole && t.Test != topOf(t.Test)
		if c.LongDelays {
			s.delays = long
		}
		if !slices.Contains(stages, s) {
			stages = append(stages, s)
		}
	}
	return stages
}

// Options are the settings that no other search has.
type Options struct {
	Packages []string // replace the packages of a log
	Loop     bool     // The tests also run by plain go test.
}

// Search searches each target until it has its failure, and prints the results. The targets share c.For. The error
// means that some target could not be searched, or has no verdict.
func Search(ctx context.Context, c search.Config, o Options, targets []Target) (search.Result, error) {
	built := map[string]*search.Engine{} // by what decides the build
	defer func() {
		for _, engine := range built {
			engine.Close()
		}
	}()
	return searchWith(ctx, c, o, targets, func(c search.Config) (search.Result, error) {
		build := fmt.Sprint(c.Suite, c.Race)
		if engine := built[build]; engine != nil {
			return engine.SearchWith(c)
		}
		engine := search.New(ctx, c)
		r, err := engine.Search()
		if err != nil {
			engine.Close()
		} else {
			built[build] = engine
		}
		return r, err
	})
}

type searcher func(search.Config) (search.Result, error)

func searchWith(
	ctx context.Context, c search.Config, o Options, targets []Target, do searcher,
) (total search.Result, failed error) {
	total.Base = c.Base
	c.Exhaustive, c.KnownToFail, c.CallerPrints, c.MeasureRate, c.MinShrink = true, true, true, true, 2*c.Shrink
	var conclusions []string
	for i, t := range targets {
		own := c
		own.For = max((c.For-total.Took)/time.Duration(len(targets)-i), c.For/time.Duration(len(targets)))
		own.Suite, own.Resume = search.GoTests{Packages: t.packages(o.Packages)}, false
		ts := targetSearch{Target: t, loop: looper{target: t, config: own, problem: errors.New("--no-loop")}}
		if o.Loop {
			ts.loop.problem = ts.loop.open(ctx, t.packages(o.Packages))
		}
		ts.run(ctx, own, do)
		ts.loop.close()
		outcome, text := ts.conclude()
		if outcome.Outcome == search.NotSearched {
			failed = errors.Join(failed, fmt.Errorf("%s was not searched: %w", t.Test, cmp.Or(ts.err, ctx.Err())))
		}
		if outcome.Outcome == search.NoFailure {
			failed = errors.Join(failed, ts.loop.doubt())
		}
		add(&total, ts.result)
		total.Flaky, conclusions = append(total.Flaky, outcome), append(conclusions, t.Test+": "+text)
	}
	fmt.Fprintf(c.Out, "%s\n%s\n", explain.Report(total.Findings), strings.Join(conclusions, "\n"))
	return total, failed
}

// packages returns the patterns of the packages in which the target is looked for.
func (t Target) packages(given []string) []string {
	if len(given) == 0 && t.Package != "" {
		return []string{t.Package}
	}
	return given
}

// isWanted reports whether a failure ends the search of the target.
func (t Target) isWanted(f explain.Finding) bool {
	return t.matches(f) || len(t.clues) == 0 && f.Accepted == ""
}

// A targetSearch is the search of one target.
type targetSearch struct {
	Target   // Without clues from a log, it gets the clues of the loop.
	loop     looper
	result   search.Result
	tried    []string // the stages that have run
	untried  []string // the others, with the reason
	err      error    // of the first of those
	timeouts []string // see dismiss

	mu      sync.Mutex // guards ignored, because runs end concurrently
	ignored *ignoredFailure
}

// ignoredFailure is the first failure at a line of the log with another message, and the search that has had it.
type ignoredFailure struct {
	key, message string
	config       search.Config
}

// firstPassRuns is how many runs a stage gets before the later ones have had any. Most failures come early.
const firstPassRuns = 1000

// run makes all stages, and then gives the time that is left to those that have used up their runs.
func (ts *targetSearch) run(ctx context.Context, c search.Config, do searcher) {
	ts.runLoop(ctx, min(firstLoopFor, c.For/4), true)
	first, rest := c, c
	first.Seeds, first.For = min(c.Seeds, firstPassRuns), max(c.For-ts.result.Took, c.For/2)
	stages := ts.pass(ctx, first, stagesOf(ts.Target, c), do)
	rest.Seeds, rest.For, rest.Base = c.Seeds-first.Seeds, c.For-ts.result.Took, c.Base+1
	if rest.Seeds > 0 && rest.For > c.For/10 {
		ts.pass(ctx, rest, stages, do)
	}
	if ts.runLoop(ctx, c.For-ts.result.Took, false) && len(ts.tried) > 0 {
		first.For, first.Base = max(c.For-ts.result.Took, c.For/10), c.Base+2
		ts.pass(ctx, first, stagesOf(ts.Target, c), do)
	}
	if ts.ignored != nil && ctx.Err() == nil && !ts.isDone() {
		ts.reportIgnored(do)
	}
	if ctx.Err() == nil {
		ts.tryRaceDetector(first, do)
	}
	ts.loop.addTo(&ts.result)
}

// isDone reports whether the simulation has the wanted failure.
func (ts *targetSearch) isDone() bool { return slices.ContainsFunc(ts.result.Findings, ts.isWanted) }

// runLoop gives some time to the loop, and reports whether it has found the wanted failure in that time.
func (ts *targetSearch) runLoop(ctx context.Context, limit time.Duration, isFirst bool) (found bool) {
	if ts.isDone() || ts.loop.next(isFirst) == nil {
		return false
	}
	ts.result.Took += ts.loop.run(ctx, limit, isFirst)
	ts.followLoop()
	return ts.loop.hasWanted()
}

// followLoop makes the first failure of the loop that the simulation lacks the wanted one, unless a log names that.
func (ts *targetSearch) followLoop() {
	for _, s := range ts.loop.sightings {
		seen := targetOf(s.finding())
		if len(ts.loop.target.clues) == 0 && !slices.ContainsFunc(ts.result.Findings, seen.matches) {
			ts.clues = seen.clues
			return
		}
	}
}

// tryRaceDetector adds a search for data races if all failures so far have needed a busy machine. Many tests have a
// tight timeout besides the bug that the user has seen.
func (ts *targetSearch) tryRaceDetector(c search.Config, do searcher) {
	s, isOther := stage{delays: short, race: true}, func(f explain.Finding) bool { return f.Kind != explain.Timing }
	if len(ts.clues) > 0 || !ts.isDone() || slices.ContainsFunc(ts.result.Findings, isOther) ||
		c.LongDelays || slices.Contains(ts.tried, s.String()) || !slices.Contains(ts.tried, string(busy)) {
		return
	}
	fmt.Fprintf(c.Out, "searching %s with %v\n", ts.Test, s)
	c = ts.configOf(s, c)
	c.For, c.StopAt = max(c.For/6, time.Second), isOther
	c.Ignore = func(f explain.Finding) bool { return verdict.SymptomOf(causeOf(f)) != verdict.DataRace }
	if r, err := do(c); err == nil { // The race detector may be unavailable.
		add(&ts.result, r)
		ts.tried = append(ts.tried, s.String())
	}
}

// ignoring returns a search in which a failure at a line of the log passes if it has another message. Such a failure
// has the key of the wanted one, so it would take the place of that in the search and during shrinking.
func (ts *targetSearch) ignoring(c search.Config) search.Config {
	original := c
	c.Ignore = func(f explain.Finding) bool {
		if !ts.hasOtherMessage(f) {
			return false
		}
		ts.mu.Lock()
		defer ts.mu.Unlock()
		ts.ignored = cmp.Or(ts.ignored, &ignoredFailure{f.Key, f.Message, original})
		return true
	}
	return c
}

// reportIgnored repeats the search that has ignored a failure, so that the failure is explained like any other.
func (ts *targetSearch) reportIgnored(do searcher) {
	c := ts.ignored.config
	if c.Dismiss != nil && c.Dismiss(explain.Finding{Key: ts.ignored.key, Message: ts.ignored.message}) {
		return
	}
	c.StopAt = ts.hasOtherMessage
	r, err := do(c)
	if err != nil {
		r.Problems = append(r.Problems, err)
	}
	add(&ts.result, r)
}

// pass makes stages until the failure is found, and returns those that have had all their runs.
func (ts *targetSearch) pass(ctx context.Context, c search.Config, stages []stage, do searcher) (quick []stage) {
	before, impossible := ts.result.Took, map[string]bool{} // the patterns whose tests cannot be searched
	for i, s := range stages {
		if ctx.Err() != nil || ts.isDone() {
			return nil
		}
		if impossible[ts.pattern(s.whole)] || ts.hasDataRace() && !s.race {
			continue
		}
		fmt.Fprintf(c.Out, "searching %s with %v\n", ts.Test, s)
		own, left := ts.configOf(s, c), c.For-(ts.result.Took-before)
		seconds := c.For.Seconds() * weightOf(s) / weightOf(stages...)
		if len(quick) == 0 { // Otherwise the time that is left over is kept for the second pass.
			seconds = max(seconds, left.Seconds()*weightOf(s)/weightOf(stages[i:]...))
		}
		if ts.loop.next(false) != nil { // It gets as much time as the stage takes.
			seconds /= 2
		}
		own.For, own.Base = time.Duration(max(math.Round(seconds), 1))*time.Second, explore.SeedAt(c.Base, i)
		r, err := do(ts.ignoring(own))
		for i, f := range r.Findings {
			if f.File == "" && own.Features != 0 { // A search by its seed would not have these features.
				r.Findings[i].Replay = ""
			}
		}
		add(&ts.result, r)
		ts.followLoop()
		if err == nil {
			ts.tried = withOnce(ts.tried, s.String())
			if r.Runs() >= c.Seeds {
				quick = append(quick, s)
			}
			ts.runLoop(ctx, min(r.Took, own.For), false)
			continue
		}
		ts.err, ts.untried = cmp.Or(ts.err, err), append(ts.untried, fmt.Sprintf("%v (%v)", s, err))
		if !s.race { // With --race, only the race detector may be unavailable.
			impossible[own.Pattern] = true
		}
		// Only a subtest that needs the others has a chance in a later stage.
		if len(ts.tried) == 0 && (s.whole || ts.Test == topOf(ts.Test) || !hasSubtest(r)) {
			return nil
		}
	}
	return quick
}

// configOf returns the search of a stage.
func (ts *targetSearch) configOf(s stage, c search.Config) search.Config {
	if s.delays == long && !c.LongDelays {
		c.Dismiss = ts.dismiss
	}
	c.Pattern, c.WholeSuites, c.Race, c.StopAt = ts.pattern(s.whole), s.whole, s.race, ts.isWanted
	c.Busy, c.LongDelays = s.delays == busy, s.delays == long
	if s.delays != short {
		c.Features = settings.BusyFeatures
	}
	return c
}

func withOnce(list []string, s string) []string {
	if slices.Contains(list, s) {
		return list
	}
	return append(list, s)
}

// dismiss notes a failure that needs longer delays than a busy machine has. Any test with a timeout has such failures,
// so it counts only if the log shows it, or if Go itself reports a fault.
func (ts *targetSearch) dismiss(f explain.Finding) bool {
	if ts.matches(f) || ts.resembles(f) || run.IsFault(causeOf(f)) {
		return false
	}
	ts.timeouts = withOnce(ts.timeouts, f.Key)
	return true
}

// hasSubtest reports whether a search has run the subtest that it was asked for.
func hasSubtest(r search.Result) bool {
	return slices.ContainsFunc(r.Tests, func(s search.Searchable) bool {
		return s.Test != "" && !s.Missing && !s.Skipped
	})
}
