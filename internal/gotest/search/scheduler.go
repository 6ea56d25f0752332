package search

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// scheduler divides the time of a search between the first runs of tests and their campaigns.
type scheduler struct {
	env       *env
	build     *Build
	roster    *roster
	splitter  *splitter
	watch     *searchWatch
	known     *findings.ByCause[knownFailure]
	knowledge *Knowledge

	ownStarts int               // see Campaign
	memory    map[string]Memory // what earlier calls know of each package
	round     Round             // the zero value, except in Engine.SearchAgain
	began     time.Time         // when Config.For began
	built     time.Duration     // the time spent on building programs by then
	took      time.Duration     // the time of the campaigns
}

// left returns how much of the time of the search is left. Building the program of a node is no part of it.
func (s *scheduler) left() time.Duration {
	return s.env.For + s.build.Programs.Took() - s.built - time.Since(s.began)
}

// searchTests examines tests and searches those that can be searched. If the time is too short to examine all at once,
// those that wait keep their share of it. Otherwise the tests first get the runs with which they count as searched,
// then so do the subtests of suites, and all share the rest.
func (s *scheduler) searchTests(all []run.Test) {
	s.began, s.built = time.Now(), s.build.Programs.Took()
	s.env.Recorder.OnSave(func() error {
		s.env.Recorder.CountAssertions(s.roster.tally.Counts(nil))
		return nil
	})
	s.watch.started, s.watch.printed = s.began, s.began
	s.watch.settleKnown(all)
	waiting := s.candidates(s.enumerate(all))
	campaign := s.campaign().open()
	for first := true; len(waiting) > 0 && (first || s.left() > 0); first = false {
		s.examine(waiting, first)
		if s.env.ctx.Err() != nil {
			break
		}
		tried := slices.Clone(waiting)
		waiting = slices.DeleteFunc(waiting, func(c *candidate) bool { return !c.waits() })
		campaign.add(s.admit(slices.DeleteFunc(slices.Clone(tried), (*candidate).waits)))
		searched, untried := len(campaign.tests), len(slices.DeleteFunc(slices.Clone(waiting), (*candidate).slow))
		if !slices.ContainsFunc(waiting, func(c *candidate) bool { return !c.part && !c.slow() }) {
			untried = min(untried, searched) // Thousands of subtests must leave time for runs.
		}
		if untried > 0 {
			s.search(campaign, s.left()/time.Duration(searched+untried)*time.Duration(searched), false)
		} else {
			s.search(campaign, s.left()*3/4, true)
		}
		parts := s.candidates(s.splitter.split(tried, s.memory, s.left()/3))
		if len(waiting) == len(tried) && len(parts) == 0 {
			break
		}
		waiting = slices.DeleteFunc(append(waiting, parts...), func(c *candidate) bool {
			return c.part && s.watch.isSettled(c.test)
		})
	}
	limit := max(s.left(), time.Millisecond)
	if len(s.roster.orders) == 0 { // The first runs may have taken all the time.
		limit = max(limit, s.env.For/4-s.took)
	}
	s.search(campaign, limit, false)
	reports := campaign.finish(s.env.ctx)
	s.roster.reports = append(s.roster.reports, reports...)
	s.remember(reports)
	for _, c := range waiting {
		s.roster.unexamined(c)
	}
}

// admit returns the examined tests that can be searched, and prints what the first runs of top-level tests have shown.
func (s *scheduler) admit(examined []*candidate) []Searched {
	examined = slices.DeleteFunc(examined, s.splitter.needsSuite)
	for _, c := range examined {
		c.before = s.memory[c.test.Package.Path].resume(c.test.Name, *c.baseline)
	}
	searched := s.roster.admit(examined)
	for _, c := range examined {
		s.watch.recordBaseline(c)
	}
	examined = slices.DeleteFunc(examined, func(c *candidate) bool { return c.part })
	if !s.env.traits.ShowsFirstRuns && len(examined) > 0 {
		s.env.printf("%s\n", describeRepeats(examined))
	}
	s.roster.leftBehind(slices.DeleteFunc(slices.Clone(searched), func(t Searched) bool { return t.part }))
	return searched
}

// search continues a campaign for some time.
func (s *scheduler) search(campaign *sharing, limit time.Duration, onlyEnough bool) {
	started := time.Now()
	campaign.explore(s.env.ctx, limit, onlyEnough)
	s.took += time.Since(started)
}

func (s *scheduler) campaign() Campaign {
	return Campaign{
		Base: s.env.Base, Seeds: s.env.Seeds, Parallel: s.env.Parallel,
		Each: s.watch.sawPlanned, NewFailure: s.watch.newFailure, Tally: &s.roster.tally, OwnStarts: s.ownStarts,
		LongDelays: s.env.LongDelays, UntilQuiet: s.env.UntilQuiet, Knowledge: s.knowledge, Until: s.round.Until,
		Settled: s.watch.isSettled, Busy: s.env.Busy, Planner: s.round.Planner, Exhaustive: s.env.Exhaustive,
	}
}

// recall reads what earlier calls have searched. A seed demands the same runs each time, whatever was searched before.
func (s *scheduler) recall() {
	s.memory = map[string]Memory{}
	if !s.env.Resume || s.env.With.IsSet() { // the data of servers may change while the tests do not
		return
	}
	for _, p := range s.build.Packages {
		if p.Binary == "" {
			continue
		}
		flags := slices.Concat(s.build.Test(p, "").Args, []string{fmt.Sprint(s.env.Outside, s.env.Leaks)})
		memory, err := Recall(p, s.build.cache, flags)
		if err != nil {
			s.env.Warn(err)
			continue
		}
		s.memory[p.Path] = memory
	}
}

// remember stores what was searched for the next call.
func (s *scheduler) remember(reports []Report) {
	for _, report := range reports {
		test := s.roster.tests[report.Scenario]
		failed := report.Diverged != nil || len(report.Unknown) > 0
		for _, found := range report.Found {
			k := s.known.Find(s.splitter.owner(report.Scenario), found.Outcome.Failure)
			failed = failed || k == nil || k.finding.Accepted == ""
		}
		if memory := s.memory[test.Package.Path]; memory.Tests != nil {
			memory.Note(test.Name, s.roster.examined[report.Scenario], report.Progress, failed)
		}
	}
	for _, memory := range s.memory {
		if err := memory.Write(); err != nil {
			s.env.Warn(fmt.Errorf("the next call will not know what was searched: %w", err))
			return
		}
	}
}

// candidate is a test that waits for its baseline.
type candidate struct {
	test       run.Test
	baseline   *run.Baseline // nil until the first run
	part       bool          // it is a subtest of a suite
	before     Progress      // of earlier calls
	tookBefore time.Duration // by a run of their baseline
	limit      time.Duration // of the latest run
	maxLimit   time.Duration // 0: only the time of the search bounds it
}

// slow reports whether the test has not ended within its limit. It may get a longer one.
func (c *candidate) slow() bool {
	return c.baseline != nil && c.baseline.Obstacle == run.TooSlow && (c.maxLimit == 0 || 2*c.limit <= c.maxLimit)
}

func (c *candidate) waits() bool { return c.baseline == nil || c.slow() }

// The limits of a run of the baseline.
const (
	minFirstLimit = time.Second
	minLastLimit  = 10 * time.Second // even the shortest search lets a run take that long
	limitGrowth   = 4
)

// nextLimit returns how long the next run of the test may take, or 0 if it gets none. Its first limit is its share of
// the time, so that a slow test cannot keep quick ones from being examined.
func (c *candidate) nextLimit(share, longest time.Duration) time.Duration {
	limit := max(limitGrowth*max(c.limit, c.tookBefore), share, minFirstLimit)
	limit = min(limit, longest, cmp.Or(c.maxLimit, longest))
	if !c.waits() || limit < 2*c.limit || limit <= 0 {
		return 0
	}
	return limit
}

// candidates returns the tests with what earlier calls know of them.
func (s *scheduler) candidates(all []run.Test) []*candidate {
	candidates := make([]*candidate, len(all))
	for i, test := range all {
		candidates[i] = &candidate{test: test, part: s.splitter.isPart(test), maxLimit: s.splitter.maxLimit(test)}
		if r, known := s.memory[test.Package.Path].Tests[test.Name]; known {
			candidates[i].tookBefore, candidates[i].before = r.Examined.Took, r.Progress
		}
	}
	return candidates
}

// examine runs tests without delays, for about half of the time that is left. It works in rounds: a test that is too
// slow for one gets a longer limit in the next. Its first call may take longer, as the first test must have a chance.
func (s *scheduler) examine(tests []*candidate, first bool) {
	reserved := s.left() / 2
	left := func() time.Duration { return s.left() - reserved }
	longest := left
	if first {
		longest = func() time.Duration { return max(left(), minLastLimit) }
	}
	before := map[string]gotest.Files{}
	for _, p := range s.build.Packages {
		before[p.Path] = p.Files()
	}
	order := shuffle(tests, s.env.Base)
	if s.env.traits.Ordered {
		slices.Sort(order)
	}
	share := longest() * time.Duration(cmp.Or(s.env.Parallel, runtime.GOMAXPROCS(0))) / time.Duration(len(tests))
	share = max(share, s.env.traits.MinLimit)
	var ran atomic.Bool
	for again := true; again; again = ran.Swap(false) {
		inParallel(s.env.Parallel, len(tests), func(i int) {
			c := tests[order[i]]
			if limit := c.nextLimit(share, longest()); limit > 0 && left() > 0 && s.env.ctx.Err() == nil {
				b := c.test.Examine(s.env.ctx, limit)
				if c.baseline != nil {
					b.Aside = b.Aside.Plus(c.baseline.Aside)
				}
				c.baseline, c.limit = &b, limit
				ran.Store(true)
				s.watch.sawBaseline(c.test, b)
			}
		})
	}
	for _, p := range s.build.Packages {
		s.examineAlone(p, p.Written(before[p.Path]), tests)
	}
}

// shuffle returns a random order, so that another call reaches other tests if there is no time for all. The tests of a
// package stay together, for its run servers, except that those which earlier calls have searched come last.
func shuffle(tests []*candidate, seed uint64) []int {
	order := rand.New(rand.NewPCG(seed, 0)).Perm(len(tests))
	rank := func(i int) uint64 { return choice.HashString(seed, tests[i].test.Package.Path) }
	searched := func(i int) int { return min(tests[i].before.Runs/enoughAloneRuns, 1) }
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Or(searched(a)-searched(b), cmp.Compare(rank(a), rank(b)))
	})
	return order
}

// examineAlone examines the tests of a package that had a problem once more, without others beside them. If that helps,
// or if a test has written a file in the folder of the package, the tests run one at a time from now on.
func (s *scheduler) examineAlone(p gotest.Package, written string, tests []*candidate) {
	hadCompany := len(tests) > 1
	tests = slices.DeleteFunc(slices.Clone(tests), func(c *candidate) bool { return c.test.Package.Path != p.Path })
	if len(tests) == 0 || tests[0].test.Package.OneAtATime != nil {
		return
	}
	memory := s.memory[p.Path]
	reason := memory.Alone
	if written != "" {
		reason = fmt.Sprintf("its tests write files in its folder (%s)", written)
	}
	for _, c := range tests {
		if c.waits() || !mayBeDisturbed(*c.baseline) || s.env.Parallel == 1 || s.left() <= 0 || s.env.ctx.Err() != nil {
			continue
		}
		again, before := c.test.Examine(s.env.ctx, c.limit), c.baseline.Aside
		if isUndisturbed(again) {
			failed := before.Started
			if c.baseline.Found != nil {
				failed++
			}
			before = account.OfAside(account.NotRepeated, failed)
			if hadCompany {
				before = account.OfAside(account.OnlyTogether, failed)
			}
			c.baseline, reason = &again, cmp.Or(reason, "its tests disturb each other")
		}
		c.baseline.Aside = before.Plus(again.Aside)
	}
	if reason == "" {
		return
	}
	s.env.printf("%s: %s, so they run one at a time\n", p.Path, reason)
	p.OneAtATime, memory.Alone = &sync.Mutex{}, reason
	if memory.Tests != nil {
		s.memory[p.Path] = memory
	}
	for _, c := range tests {
		c.test.Package = p
	}
}

// mayBeDisturbed reports whether a baseline has a problem that another test may have caused.
func mayBeDisturbed(b run.Baseline) bool {
	return b.Obstacle == run.Differs || b.Diverges && !b.Children || b.Obstacle == run.AlwaysFails ||
		b.Found != nil && b.Steps > 0 && !b.OwnCluster
}

// isUndisturbed reports whether a baseline has no problem at all.
func isUndisturbed(b run.Baseline) bool {
	return b.Obstacle == run.NoObstacle && b.Found == nil && !mayBeDisturbed(b)
}

// describeRepeats says how many of the examined tests are deterministic, and why that is not known of the others.
func describeRepeats(examined []*candidate) string {
	var repeat, differ, skipped, failing, unable int
	for _, c := range examined {
		switch b := c.baseline; {
		case b.Obstacle == run.Differs, b.Obstacle == run.NoObstacle && b.Diverges:
			differ++
		case b.Obstacle == run.Skips:
			skipped++
		case b.Obstacle == run.AlwaysFails, b.Found != nil && b.Steps == 0:
			failing++
		case b.Obstacle != run.NoObstacle:
			unable++
		default:
			repeat++
		}
	}
	var others []string
	for i, count := range []int{skipped, failing, unable} {
		if count > 0 {
			others = append(others, fmt.Sprint(count, " ", []string{"skipped", "failing", "unable to run"}[i]))
		}
	}
	if repeat+differ == 0 {
		return "no test was checked for determinism: " + strings.Join(others, ", ")
	}
	line := fmt.Sprintf("%d of %d tests repeat exactly", repeat, repeat+differ)
	if len(others) > 0 {
		line += "; not compared: " + strings.Join(others, ", ")
	}
	return line
}
