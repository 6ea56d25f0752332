package search

import (
	"cmp"
	"slices"
	"time"
)

// Progress says how much a test was searched.
type Progress struct {
	Runs int `json:"runs"`
	// Once is the number of runs whose order of operations is equivalent to no other run's order.
	Once  int           `json:"once"`
	Spent time.Duration `json:"spent_ns"`
	// Throttled is the number of runs in which a rate limiter has kept concurrent requests apart.
	Throttled int `json:"throttled,omitempty"`
	Unchecked int `json:"unchecked,omitempty"` // runs in which the test has skipped itself
	// Interacts reports that a run was not run.Result.Alone, which may depend on its random numbers.
	Interacts bool `json:"interacts,omitempty"`
}

const (
	// enoughRuns is the number of runs from which on a test counts as searched. Of 68 well-known bugs that block, 65
	// are found within 10.
	enoughRuns = 20
	// aloneRuns is the number of runs of a test that has one schedule. They vary its random numbers, the time of day,
	// and the order of its maps: the two entries of a map change places in one run of eight.
	aloneRuns = 30
	// enoughAloneRuns is enoughRuns for such a test.
	enoughAloneRuns = 3
	// minNewness leaves some time for tests whose schedules seem to be known.
	minNewness = 0.02
)

// newness estimates how likely the next run has an order that no earlier run has had. Good and Turing
// estimate it by the part of the runs whose order occurred once.
func (p *Progress) newness() float64 {
	return max(float64(p.Once+1)/float64(p.Runs+1), minNewness)
}

// contender is a test that may get the next run.
type contender struct {
	Progress
	alone  bool // its baseline has one schedule
	part   bool // it is a subtest of a suite
	rivals int  // the number of other subtests with which it has one share
	weight int  // how many times the time of another test it gets; 0 means 1
	capped bool // all its orders were run, so it gets no more runs than most
	most   int
	over   bool          // it has had its seeds, its runs have nothing new, or it is settled
	took   time.Duration // A run without delays takes this long.
	// onlyEarlier reports that all of its runs are from earlier calls, so that it does not count as searched yet.
	onlyEarlier bool
	begun       int // runs that this search has begun
	active      int // runs that have not ended
}

func (c *contender) sequential() bool { return c.alone && !c.Interacts }

// finished reports whether more runs of the test would show nothing.
func (c *contender) finished() bool {
	return c.over || c.capped && c.begun >= c.most ||
		c.sequential() && max(c.Runs, c.begun) >= aloneRuns && !c.onlyEarlier
}

// wait returns how long a test can wait for its next run: the time that it has had, longer if few runs had a new order.
// One with a single schedule waits until others of its speed were searched, and then as one whose runs repeat.
func (c *contender) wait() float64 {
	spent := (c.Spent + time.Duration(c.active)*c.took) * time.Duration(1+c.rivals) / time.Duration(max(c.weight, 1))
	switch {
	case c.sequential():
		return float64(c.took)*enoughRuns + float64(spent)/minNewness
	case c.Runs < enoughRuns:
		return float64(spent)
	}
	return float64(spent) / c.newness()
}

const (
	alonePerShare = 10 // tests with one schedule need as much time as one other test
	// subtestShares is how many times the time of one suite its subtests get. Beside many tests, all subtests get half.
	subtestShares = 3
)

// divide sets the rivals of subtests, and returns each test's share of some time.
func divide(tests []contender, total time.Duration) time.Duration {
	var alone, parts, others int
	for i := range tests {
		switch {
		case tests[i].finished():
		case tests[i].sequential():
			alone++
		case tests[i].part:
			parts++
		default:
			others++
		}
	}
	partShares := min(parts, max(others, subtestShares))
	for i := range tests {
		if tests[i].part && parts > 0 {
			tests[i].rivals = parts/partShares - 1
		}
	}
	return total / time.Duration(max(others+partShares+alone/alonePerShare, 1))
}

// need estimates the time after which an under-explored test counts as searched. It is 0 for other tests.
func (c *contender) need() time.Duration {
	enough := enoughRuns
	if c.sequential() {
		enough = enoughAloneRuns
	}
	runs := max(enough-c.Runs-c.active, 0)
	if c.onlyEarlier {
		runs = max(runs, 1)
	}
	return max((c.Spent+c.took)/time.Duration(c.Runs+1), 1) * time.Duration(runs)
}

// maxCheapNeed is the most time for which a test is preferred because it then counts as searched. Slower tests, such as
// clusters, share their time equally: the first runs of a test find more failures than its twentieth.
const maxCheapNeed = 2 * time.Second

// cheapest returns for each test whether it is among those with the least needs, which fit into some time together.
func cheapest(tests []contender, total time.Duration) []bool {
	var open []int
	for i := range tests {
		if !tests[i].finished() {
			open = append(open, i)
		}
	}
	slices.SortStableFunc(open, func(a, b int) int { return cmp.Compare(tests[a].need(), tests[b].need()) })
	fits := make([]bool, len(tests))
	for _, i := range open {
		total -= tests[i].need()
		fits[i] = total >= 0
	}
	return fits
}

// focus selects the tests that get runs. The zero value selects all.
type focus struct {
	enoughWithin time.Duration // only under-explored tests with at most this need
	maxRun       time.Duration // only tests whose run takes at most this long
	onlyFirst    bool          // only tests that have had no run in this search
	among        []bool        // only these, by index
}

func (f focus) has(test int, c *contender) bool {
	isSlow := f.maxRun > 0 && c.took > f.maxRun
	if f.among != nil && !f.among[test] || isSlow || f.onlyFirst && c.begun > 0 {
		return false
	}
	return f.enoughWithin == 0 || c.need() > 0 && c.need() <= f.enoughWithin
}

// budget is the time of a search, for all its parallel runs together.
type budget struct {
	share time.Duration // Each test gets this much time.
	left  time.Duration
	focus focus
}

// next returns which of the open tests gets the next run, or -1 if none needs one. Tests that have had no time come
// first, and the fastest among them. One whose run takes more than its share would take time from all others: it gets a
// run at the end.
func next(open []int, tests []contender, b budget) int {
	best, slow, reserved := -1, -1, time.Duration(0)
	for _, i := range open {
		switch {
		case tests[i].finished(), !b.focus.has(i, &tests[i]):
		case tests[i].Runs+tests[i].begun == 0 && tests[i].took > b.share:
			reserved += b.share
			if slow < 0 || tests[i].took < tests[slow].took {
				slow = i
			}
		case best < 0 || earlier(&tests[i], &tests[best]):
			best = i
		}
	}
	if slow >= 0 && (best < 0 || b.left <= reserved) {
		return slow
	}
	return best
}

func earlier(a, b *contender) bool {
	first, second := a.wait(), b.wait()
	return first < second || first == second && a.took < b.took
}

// turns lets the packages of a search take turns, because there is room for the run servers of only a few at a time.
type turns struct {
	all       []int
	packageOf []string // by test
	packages  map[string][]int

	current []int         // the tests whose turn it is
	ends    time.Duration // when this much of the budget is left
}

func (t *turns) add(test int, path string) {
	if t.packages == nil {
		t.packages = map[string][]int{}
	}
	t.all, t.packageOf = append(t.all, test), append(t.packageOf, path)
	t.packages[path] = append(t.packages[path], test)
}

// maxTurn is the longest turn. It is long enough to pay for starting some servers.
const maxTurn = time.Second

// next is like the function next, but stays with a package for half of a test's share. Slow tests gain nothing by that.
func (t *turns) next(tests []contender, b budget) int {
	if chosen := next(t.current, tests, b); chosen >= 0 && tests[chosen].took < b.left-t.ends {
		return chosen
	}
	chosen := next(t.all, tests, b)
	if chosen >= 0 {
		t.current, t.ends = t.packages[t.packageOf[chosen]], b.left-min(b.share/2, maxTurn)
	}
	return chosen
}
