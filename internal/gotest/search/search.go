package search

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/findings/shards"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/assertions"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// problem notes and prints what makes the search fail although no test did.
func (s *Engine) problem(err error) {
	s.result.Problems = append(s.result.Problems, err)
	s.Warn(err)
}

// finding returns what is known of a failure without another run.
func (s *Engine) finding(test gotest.Test, cause *explore.Failure, choices explore.Choices) gotest.Finding {
	return gotest.Finding{
		Package: test.Package.Path, Test: test.Name, Kind: gotest.KindOf(cause, choices), Key: cause.Key,
		Function: cause.Function, Message: cause.Message, Stack: cause.Stack,
	}
}

// search runs the tests under many schedules and prints the failures, those first that are most likely faults of the
// program.
func (s *Engine) search(tests []gotest.Searched) error {
	started := time.Now()
	s.Recorder.OnSave(func() error {
		s.Recorder.CountAssertions(s.tally.Counts(nil))
		return nil
	})
	for _, report := range s.atOnce {
		s.Recorder.Saw(explore.Ran{Scenario: report.Scenario, Outcome: report.Found[0].Outcome})
		s.recordEarly(report.Scenario, report.Found[0])
	}
	watch := searchWatch{search: s, started: started, printed: started, noticed: map[string]bool{}}
	reports, err := gotest.Search{
		Base: s.Base, Seeds: s.Seeds, For: max(s.For-s.spent, s.For/4), Parallel: s.Parallel,
		Each: watch.saw, NewFailure: watch.newFailure, Tally: &s.tally,
		LongDelays: s.LongDelays, UntilQuiet: s.UntilQuiet, Knowledge: &s.knowledge,
	}.Explore(s.ctx, tests)
	if err != nil {
		return err
	}
	s.result.Base, s.result.Took = s.Base, time.Since(started)
	s.remember(reports)
	all := slices.Clone(s.atOnce)
	for _, report := range reports {
		all = append(all, report.Report)
	}
	s.account(all, tests)
	if s.result.Assertions, err = gotest.CountAssertions(&s.tally, &s.binaries, s.packages); err != nil {
		s.problem(err)
	}
	s.printf("%s%s", faultsOf(all), assertions.Describe(s.result.Assertions, s.tally.Runs))
	s.reportLearned()
	s.printf("%s\n%s of %s in %v from base seed %d\n", s.result.Coverage(),
		campaign.Plural(watch.runs, "run"), campaign.Plural(s.result.Searched(), "test"),
		s.result.Took.Round(time.Second), s.Base)
	s.reportAll(all)
	s.recordAll()
	return nil
}

// faultsOf returns how often the machines of clusters had each kind of fault, and how often it took effect.
func faultsOf(reports []explore.Report) string {
	disturbed := slices.DeleteFunc(slices.Clone(reports), func(r explore.Report) bool { return len(r.Faults) == 0 })
	return explore.DescribeDemands(disturbed, make([]explore.Demands, len(disturbed)))
}

// account adds how much each test was searched to the result.
func (s *Engine) account(reports []explore.Report, tests []gotest.Searched) {
	earlier := map[string]int{}
	for _, test := range tests {
		earlier[test.Test.ScenarioName()] = test.Before.Runs
	}
	for _, report := range reports {
		searched := searchableOf(s.tests[report.Scenario], s.examined[report.Scenario])
		searched.Runs, searched.Earlier = report.Runs, earlier[report.Scenario]
		searched.Faults = shards.CountsOf(explore.Outcome{Faults: report.Faults}).Faults
		switch {
		case s.ctx.Err() != nil:
		case report.Diverged != nil:
			searched.Reason = "two runs with one seed were different"
			s.printf("not searched to the end: %s: %s\n", searched.Name(), searched.Reason)
		case report.Runs+searched.Earlier == 0 && !searched.Alone:
			searched.Reason = noTime
		default:
			for _, unknown := range report.Unknown {
				s.problem(fmt.Errorf("%s: there are runs without a result: %s", report.Scenario, unknown))
			}
		}
		s.result.Tests = append(s.result.Tests, searched)
	}
	s.outOfTime()
}

// searchWatch prints what happens during a search.
type searchWatch struct {
	search           *Engine
	started, printed time.Time
	runs, failed     int
	noticed          map[string]bool // by package and key: many tests may fail in one place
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
			time.Since(w.started).Round(time.Second), campaign.Plural(w.runs, "run"), w.failed)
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

// seedCommand returns the command that repeats the run of a seed.
func (t Config) seedCommand(test gotest.Test, seed uint64) string {
	return t.withFlags(fmt.Sprintf("windtunnel test %s --run %s --seed %d --seeds 1",
		test.Package.Path, findings.ShellQuote(test.Pattern()), seed)) + t.With.Flags()
}

// replayCommand returns the command that replays a failure file.
func (t Config) replayCommand(path string) string {
	return t.withFlags("windtunnel test --replay "+findings.ShellQuote(shortPath(path))) + t.replayFlags()
}

// Selection returns the arguments that decide which tests are searched, and how they are built.
func (t Config) Selection(packages []string) string {
	selection := slices.Sorted(slices.Values(packages))
	if t.Pattern != "." {
		selection = append(selection, "--run="+findings.ShellQuote(t.Pattern))
	}
	if t.Changed != "" {
		selection = append(selection, "--changed-since="+findings.ShellQuote(t.Changed))
	}
	return strings.TrimSpace(t.withFlags(strings.Join(selection, " ")) + t.With.Flags())
}

// withFlags adds the flags that decide what a test does, but not those of its servers, which failure files have.
func (t Config) withFlags(command string) string {
	for _, flag := range []struct{ name, value string }{{"tags", t.Tags}, {"skip", t.Without}} {
		if flag.value != "" {
			command += " --" + flag.name + "=" + findings.ShellQuote(flag.value)
		}
	}
	for _, flag := range []struct {
		name string
		set  bool
	}{{"race", t.Race}, {"short", t.Short}, {"outside", t.Outside}, {"long-delays", t.LongDelays}} {
		if flag.set {
			command += " --" + flag.name
		}
	}
	return command
}

// shortPath returns a path relative to the working directory, if it is below it.
func shortPath(path string) string {
	if short, err := filepath.Rel(workingFolder(), path); err == nil && filepath.IsLocal(short) {
		return short
	}
	return path
}
