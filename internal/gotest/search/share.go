package search

import "time"

// Progress says how much a test was searched.
type Progress struct {
	Runs int `json:"runs"`
	// Once is the number of runs whose order of operations is equivalent to no other run's order.
	Once  int           `json:"once"`
	Spent time.Duration `json:"spent_ns"`
	// Throttled is the number of runs in which a rate limiter has kept concurrent requests apart.
	Throttled int `json:"throttled,omitempty"`
}

const (
	// enoughRuns is the number of runs from which on a test counts as searched. Of 68 well-known bugs that block, 65
	// are found within 10.
	enoughRuns = 20
	// aloneRuns is the number of runs of a test that has one schedule: only the random numbers of the program differ.
	aloneRuns = 1
	// sensitiveRuns replaces aloneRuns if the time of day or a short read may change the result. Each of their most
	// common kinds occurs in one run of four.
	sensitiveRuns = 30
	// minNewness leaves some time for tests whose schedules seem to be known.
	minNewness = 0.02
)

// newness estimates how likely the next run has an order that no earlier run has had. Good and Turing
// estimate it by the part of the runs whose order occurred once.
func (p Progress) newness() float64 {
	return max(float64(p.Once+1)/float64(p.Runs+1), minNewness)
}

// contender is a test that may get the next run.
type contender struct {
	Progress
	alone     bool // it has one schedule
	sensitive bool // see Searched
	capped    bool // all its orders were run, so it gets no more runs than most
	most      int
	quiet     bool          // its runs no longer have anything new, or it is settled
	took      time.Duration // A run without delays takes this long.
	begun     int           // runs that this search has begun
	active    int           // runs that have not ended
}

// finished reports whether more runs of the test would show nothing.
func (c contender) finished() bool {
	needed := aloneRuns
	if c.sensitive {
		needed = sensitiveRuns
	}
	return c.quiet || c.capped && c.begun >= c.most || c.alone && max(c.Runs, c.begun) >= needed
}

// wait returns how long a test can wait for its next run: the time that it has had, longer if few runs had a new order.
// One with a single schedule waits until others of its speed were searched, and then as one whose runs repeat.
func (c contender) wait() float64 {
	spent := c.Spent + time.Duration(c.active)*c.took
	if c.alone {
		return c.took.Seconds()*enoughRuns + spent.Seconds()/minNewness
	}
	return spent.Seconds() / c.newness()
}

// budget is the time of a search, for all its parallel runs together.
type budget struct {
	share time.Duration // Each test gets this much time.
	left  time.Duration
}

// next returns which of the open tests gets the next run, or -1 if none needs one. Tests that have had no time come
// first, and the fastest among them. One whose run takes more than its share would take time from all others: it gets a
// run at the end.
func next(open []int, tests []contender, b budget) int {
	best, slow, reserved := -1, -1, time.Duration(0)
	for _, i := range open {
		switch {
		case tests[i].finished():
		case tests[i].Runs+tests[i].begun == 0 && tests[i].took > b.share:
			reserved += b.share
			if slow < 0 || tests[i].took < tests[slow].took {
				slow = i
			}
		case best < 0 || earlier(tests[i], tests[best]):
			best = i
		}
	}
	if slow >= 0 && (best < 0 || b.left <= reserved) {
		return slow
	}
	return best
}

func earlier(a, b contender) bool {
	if a.wait() != b.wait() {
		return a.wait() < b.wait()
	}
	return a.took < b.took
}
