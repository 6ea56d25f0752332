package search

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
)

// candidate is a test that waits for its baseline.
type candidate struct {
	test     run.Test
	baseline *run.Baseline // It is nil if the test has had no run.
	limit    time.Duration // Its latest run had this limit.
}

// slow reports whether the test has not ended within its limit. It may get a longer one.
func (c *candidate) slow() bool { return c.baseline != nil && c.baseline.Obstacle == run.TooSlow }

func (c *candidate) waits() bool { return c.baseline == nil || c.slow() }

// The limits of a run of the baseline.
const (
	minFirstLimit = time.Second
	minLastLimit  = 10 * time.Second // even the shortest search lets a run take that long
	limitGrowth   = 4
	// minGroupLimit is the first limit of a group, if that much time is left. The groups of a service take about
	// equally long, so a round with a short limit would be lost for all of them.
	minGroupLimit = 30 * time.Second
)

// nextLimit returns how long the next run of the test may take, or 0 if it gets none. Its first limit is its share of
// the time, so that a slow test cannot keep quick ones from being examined.
func (c *candidate) nextLimit(share, longest time.Duration) time.Duration {
	limit := min(max(limitGrowth*c.limit, share, minFirstLimit), longest)
	if !c.waits() || limit < 2*c.limit || limit <= 0 {
		return 0
	}
	return limit
}

// candidates returns the tests with the baselines that an earlier call has found.
func (s *Engine) candidates(all []run.Test) []*candidate {
	candidates := make([]*candidate, len(all))
	for i, test := range all {
		candidates[i] = &candidate{test: test}
		if r, known := s.memory[test.Package.Path].Tests[test.Name]; known {
			candidates[i].baseline = &r.Examined
		}
	}
	return candidates
}

// examine runs tests without delays, for about half of the time that is left. It works in rounds: a test that is too
// slow for one gets a longer limit in the next. Its first call may take longer, as the first test must have a chance.
func (s *Engine) examine(tests []*candidate, first bool) {
	reserved := s.left() / 2
	left := func() time.Duration { return s.left() - reserved }
	longest := left
	if first {
		longest = func() time.Duration { return max(left(), minLastLimit) }
	}
	before := map[string]gotest.Files{}
	for _, p := range s.packages {
		before[p.Path] = p.Files()
	}
	// In a random order, so that another call reaches other tests if there is no time for all.
	order := rand.New(rand.NewPCG(s.Base, 0)).Perm(len(tests))
	if s.Races != nil { // The likeliest groups come first.
		slices.Sort(order)
	}
	share := longest() * time.Duration(cmp.Or(s.Parallel, runtime.GOMAXPROCS(0))) / time.Duration(len(tests))
	if s.Races != nil {
		share = max(share, minGroupLimit)
	}
	var ran atomic.Bool
	for again := true; again; again = ran.Swap(false) {
		inParallel(s.Parallel, len(tests), func(i int) {
			c := tests[order[i]]
			if limit := c.nextLimit(share, longest()); limit > 0 && left() > 0 && s.ctx.Err() == nil {
				b := c.test.Examine(s.ctx, limit)
				c.baseline, c.limit = &b, limit
				ran.Store(true)
				s.sayExamined(c)
			}
		})
	}
	for _, p := range s.packages {
		s.examineAlone(p, p.Written(before[p.Path]), tests)
	}
}

// examineAlone examines the tests of a package that had a problem once more, without others beside them. If that helps,
// or if a test has written a file in the folder of the package, the tests run one at a time from now on.
func (s *Engine) examineAlone(p gotest.Package, written string, tests []*candidate) {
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
		if c.waits() || !mayBeDisturbed(*c.baseline) || s.Parallel == 1 || s.left() <= 0 || s.ctx.Err() != nil {
			continue
		}
		if again := c.test.Examine(s.ctx, c.limit); again.Obstacle == run.NoObstacle && again.Found == nil {
			c.baseline, reason = &again, cmp.Or(reason, "its tests disturb each other")
		}
	}
	if reason == "" {
		return
	}
	s.printf("%s: %s, so they run one at a time\n", p.Path, reason)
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
	return b.Obstacle == run.Differs || b.Obstacle == run.AlwaysFails || b.Found != nil && b.Steps > 0 && !b.OwnCluster
}
