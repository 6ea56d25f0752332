package search

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// candidate is a test that is to be examined, that is, to get its baseline.
type candidate struct {
	test         run.Test
	baseline     *run.Baseline // nil until the first run
	admitted     bool          // the test's baseline is final, and has been accounted for
	isSubtest    bool          // the test is a subtest that is searched apart from its parent test
	suspected    bool          // the test has failed in the plain run
	before       Progress      // how far earlier searches have got with the test
	knownRunTime time.Duration // the length of a run without delays in earlier searches
	limit        time.Duration // the time limit of the latest run
	maxLimit     time.Duration // the upper bound of limit; 0: only the time of the search bounds limit
	began, ended time.Time     // when the latest baseline began and ended
}

// slow reports whether the test has not ended within its limit. It is false once the limit cannot be doubled within
// maxLimit.
func (c *candidate) slow() bool {
	return c.baseline != nil && c.baseline.Obstacle == run.TooSlow && (c.maxLimit == 0 || 2*c.limit <= c.maxLimit)
}

// needsBaseline reports whether the test still needs a run for its baseline.
func (c *candidate) needsBaseline() bool { return c.baseline == nil || c.slow() }

// These constants set the time limit of a run of the baseline.
const (
	minFirstLimit   = time.Second
	minQuickLimit   = 250 * time.Millisecond // replaces minFirstLimit among many quick tests
	minRunTimeLimit = 10 * time.Second       // even the shortest search lets a run take that long
	limitGrowth     = 4                      // the factor by which the limit grows from one run to the next
)

// nextLimit returns how long the next run of the test may take, or 0 if it gets none. Its first limit is its share of
// the time, so that a slow test cannot keep quick ones from being examined.
func (c *candidate) nextLimit(share, longest time.Duration) time.Duration {
	limit := max(limitGrowth*max(c.limit, c.knownRunTime), share)
	limit = min(limit, longest, cmp.Or(c.maxLimit, longest))
	if !c.needsBaseline() || limit < 2*c.limit || limit <= 0 {
		return 0
	}
	return limit
}

// candidates returns the tests with what earlier searches have learned about them.
func (s *scheduler) candidates(all []run.Test) []*candidate {
	candidates := make([]*candidate, len(all))
	for i, test := range all {
		candidates[i] = &candidate{test: test, isSubtest: s.splitter.isPart(test), maxLimit: s.splitter.maxLimit(test)}
		candidates[i].suspected = s.plain.hasFailed(test, nil)
		if r, known := s.earlierProgress[test.Package.Path].Tests[test.Name]; known {
			candidates[i].knownRunTime, candidates[i].before = r.Examined.Took, r.Progress
		}
	}
	return candidates
}

// pace records how long the baselines of each package have taken, by package path. It is safe for concurrent use.
type pace struct {
	mu    sync.Mutex
	tests map[string]int
	total map[string]time.Duration
}

func (p *pace) add(path string, took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.tests == nil {
		p.tests, p.total = map[string]int{}, map[string]time.Duration{}
	}
	p.tests[path]++
	p.total[path] += took
}

// minLimit returns the lower bound for the time limit of a test's first run. It scales with the mean baseline time of
// the package, so that only unusually slow tests exceed their limit and are postponed, even on a slow machine.
func (p *pace) minLimit(path string) time.Duration {
	const minTests = 8
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.tests[path] < minTests {
		return minFirstLimit
	}
	return min(max(limitGrowth*p.total[path]/time.Duration(p.tests[path]), minQuickLimit), minFirstLimit)
}

// A batch is a period in which tests get their baselines. It ends when its length has passed and it has examined
// minBatch tests, or at the latest when half of the search's remaining time is used.
type batch struct {
	share  time.Duration // the time for each test
	grace  time.Duration // A run may take this long although less time is left.
	length time.Duration
}

const (
	firstBatch = time.Second // Each later batch is twice as long, because cores are idle at the end of a batch.
	minBatch   = 32
)

// examineBatch makes the baselines of some of the tests, with their first time limit. It returns the tests whose
// baselines have ended within that limit.
func (s *scheduler) examineBatch(tests []*candidate, b batch) []*candidate {
	began := s.timeLeft()
	var begun atomic.Int64
	return s.runBaselines(tests, func(c *candidate) time.Duration {
		left := s.timeLeft()
		if c.baseline != nil || left <= began/2 || begun.Load() >= minBatch && began-left > b.length {
			return 0
		}
		begun.Add(1)
		return c.nextLimit(max(b.share, s.pace.minLimit(c.test.Package.Path)), max(left/2, b.grace))
	})
}

// examineSlow gives tests longer and longer limits, for about half of the time that is left. It returns the tests
// whose baselines have ended.
func (s *scheduler) examineSlow(tests []*candidate, share, grace time.Duration) []*candidate {
	reserved := s.timeLeft() / 2
	return s.runBaselines(tests, func(c *candidate) time.Duration {
		if left := s.timeLeft() - reserved; left > 0 {
			return c.nextLimit(max(share, minFirstLimit), max(left, grace))
		}
		return 0
	})
}

// runBaselines makes the baselines of tests, and repeats those that were too slow for as long as limitOf gives them a
// time limit above 0. It returns the tests whose baselines are final.
func (s *scheduler) runBaselines(tests []*candidate, limitOf func(*candidate) time.Duration) []*candidate {
	order := shuffle(tests, s.env.Base)
	if s.env.traits.Ordered {
		slices.Sort(order)
	}
	var ran atomic.Bool
	for again := true; again; again = ran.Swap(false) {
		inParallel(s.env.Parallel, len(tests), func(i int) {
			c := tests[order[i]]
			if limit := limitOf(c); limit > 0 && s.env.ctx.Err() == nil {
				s.examineOne(c, limit)
				ran.Store(true)
			}
		})
	}
	tests = filterTests(tests, func(c *candidate) bool { return c.baseline != nil })
	for _, p := range s.build.Packages {
		s.examineAlone(p, tests)
	}
	return slices.DeleteFunc(tests, (*candidate).needsBaseline)
}

func (s *scheduler) examineOne(c *candidate, limit time.Duration) {
	began := time.Now()
	b := c.test.Examine(s.env.ctx, limit)
	s.pace.add(c.test.Package.Path, time.Since(began))
	if c.baseline != nil {
		b = b.After(*c.baseline) // adds the runs of the earlier baseline, whose time limit was too short
	}
	// Found is a failure of the baseline, and Steps is 0 if no run has passed. If the search is looking for one
	// particular failure, it postpones any other failure that would hide it.
	if b.Found != nil && b.Steps > 0 && s.env.postpones(c.test, b.Found.Outcome.Failure) {
		b, _ = b.Judge(account.Facts{Postponed: true}, nil)
		b.Found = nil
	}
	c.baseline, c.limit, c.began, c.ended = &b, limit, began, time.Now()
	s.watch.sawBaseline(c.test, b)
}

// shuffle returns a random order of the tests, so that the next search reaches other tests if there is no time for all.
// The tests of a package stay together, so that they can reuse its run servers. Tests that have failed in the plain run
// come first, and those that earlier searches have covered come last.
func shuffle(tests []*candidate, seed uint64) []int {
	order := rand.New(rand.NewPCG(seed, 0)).Perm(len(tests))
	rank := func(i int) uint64 { return choice.HashString(seed, tests[i].test.Package.Path) }
	searched := func(i int) int {
		if tests[i].suspected {
			return -1
		}
		return min(tests[i].before.Runs, enoughAloneRuns)
	}
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Or(searched(a)-searched(b), cmp.Compare(rank(a), rank(b)))
	})
	return order
}

// examineAlone examines again those tests of a package whose baselines had a problem, this time without other tests
// running. If that helps, the package's tests run one at a time from now on.
func (s *scheduler) examineAlone(p gotest.Package, tests []*candidate) {
	all := tests
	tests = slices.DeleteFunc(slices.Clone(tests), func(c *candidate) bool { return c.test.Package.Path != p.Path })
	if len(tests) == 0 || s.build.tree.IsSerialized(p) {
		return
	}
	memory := s.earlierProgress[p.Path]
	reason := memory.Alone
	for _, c := range tests {
		if c.needsBaseline() || s.env.Parallel == 1 || s.timeLeft() <= 0 || s.env.ctx.Err() != nil {
			continue
		}
		wasDisturbed := mayBeDisturbed(*c.baseline)
		c.baseline = new(s.env.recheckAlone(c, all))
		if wasDisturbed && isUndisturbed(*c.baseline) {
			reason = cmp.Or(reason, "its tests disturb each other")
		}
	}
	if reason == "" {
		return
	}
	s.env.printf("%s: %s, so they run one at a time\n", p.Path, reason)
	memory.Alone = reason
	if memory.Tests != nil {
		s.earlierProgress[p.Path] = memory
	}
	s.build.tree.Serialize(p)
}

// recheckAlone checks by control runs whether other tests have caused a problem in a test's baseline, and returns the
// resulting baseline. The test is examined while no other test runs. If it passes then, it runs beside the same tests
// again.
func (e *env) recheckAlone(c *candidate, all []*candidate) run.Baseline {
	var alone run.Baseline
	facts := account.Facts{BesideOthers: mayBeDisturbed(*c.baseline)}
	b, stands := c.baseline.Judge(facts, func(control account.Control) account.Outcome {
		if control == account.WithoutOthers {
			alone = c.test.Reexamine(e.ctx, *c.baseline, max(c.limit, minFirstLimit))
			return account.GoneIf(isUndisturbed(alone))
		}
		if c.baseline.Failures() == 0 || e.failsBeside(c, filterTests(all, c.hasOverlapped)) {
			return account.StillFails
		}
		e.printf("%s has failed, and then passed alone and beside other tests; try --parallel 1\n",
			c.test.ScenarioName())
		return account.Gone
	})
	// WithRunsOf merges two baselines, so that one decision settles the failures of both. Plus adds runs that are
	// already set aside, and SetAsideRuns returns a baseline's runs that have not passed.
	switch {
	case !stands:
		return alone.WithRunsOf(b)
	case b.Obstacle == run.AlwaysFails && alone.Obstacle == b.Obstacle: // Later control runs decide on both baselines.
		return b.WithRunsOf(alone)
	}
	return b.Plus(alone.SetAsideRuns())
}

// hasOverlapped reports whether the baseline of another test has run at the same time as the baseline of this one.
func (c *candidate) hasOverlapped(other *candidate) bool {
	return other != c && !other.began.After(c.ended) && !c.began.After(other.ended)
}

// failsBeside reports whether a test fails while the tests in others run beside it, in turn and again and again.
func (e *env) failsBeside(c *candidate, others []*candidate) bool {
	const maxRuns = 20
	if len(others) == 0 {
		return false
	}
	var hasEnded atomic.Bool
	var neighbors sync.WaitGroup
	defer neighbors.Wait()
	defer hasEnded.Store(true)
	hasFailed := func(c *candidate) bool {
		test := c.test
		test.Timeout = max(c.limit, minFirstLimit)
		r, err := test.Run(e.ctx, run.Options{})
		return err == nil && r.Failure != nil && !r.TimedOut
	}
	neighbors.Go(func() {
		for i := 0; !hasEnded.Load() && e.ctx.Err() == nil; i++ {
			hasFailed(others[i%len(others)]) // The result is ignored: each test has its own search.
		}
	})
	for range maxRuns {
		if hasFailed(c) {
			return true
		}
	}
	return false
}

// mayBeDisturbed reports whether a baseline has a problem that another test may have caused.
func mayBeDisturbed(b run.Baseline) bool {
	// Children says that the test starts processes, and OwnCluster that it uses package sim/cluster.
	return b.Obstacle == run.Differs || b.Diverges && !b.Children || b.Obstacle == run.AlwaysFails ||
		b.Found != nil && b.Steps > 0 && !b.OwnCluster
}

// isUndisturbed reports whether a baseline has no problem at all.
func isUndisturbed(b run.Baseline) bool {
	return b.Obstacle == run.NoObstacle && b.Found == nil && !mayBeDisturbed(b)
}

// describeRepeats says how many of the examined tests are deterministic, and why that is not known for the other tests.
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
