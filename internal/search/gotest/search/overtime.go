package search

import (
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

// This file lets a search continue in overtime: after its normal duration, Config.For, until each test has had its turn
// or the upper limit Config.MaxFor has passed.

// admitInOvertime runs the baselines that did not fit into Config.For, and adds their tests to the campaign. Each run
// gets half of the time that is left, so that a test which never ends leaves time for the other tests.
func (s *scheduler) admitInOvertime(tests []*candidate) {
	late := filterTests(tests, func(c *candidate) bool { return !c.admitted && c.needsBaseline() })
	s.inOvertime(func() {
		s.admit(s.runBaselines(late, func(c *candidate) time.Duration {
			if half := s.timeLeft() / 2; half >= minFirstLimit {
				return c.nextLimit(half, half)
			}
			return 0
		}))
	})
}

// searchInOvertime continues the campaign until each test counts as searched.
func (s *scheduler) searchInOvertime() {
	s.inOvertime(func() {
		s.shared.othersWait = false // no further tests will be added, so no time is reserved for them
		// focus selects the under-explored tests that can get enough runs to count as searched within that time.
		s.search(s.timeLeft(), focus{maxTimeNeeded: enoughRuns * s.env.MaxFor})
	})
}

// inOvertime calls work with all the time until Config.MaxFor. The time that it uses is not taken from Config.For.
func (s *scheduler) inOvertime(work func()) {
	if s.env.MaxFor <= s.env.For {
		return
	}
	used, began := s.overtime, time.Now()
	s.overtime = s.env.MaxFor - s.env.For
	work()
	s.overtime = min(used+time.Since(began), s.overtime)
}

// unfinishedAccount returns what to add to the account of a test whose baseline has not ended. Such a test keeps the
// search from passing, unless the user has chosen the time of the search. It adds nothing if the baseline already has
// runs that may be failures (Doubts).
func (e *env) unfinishedAccount(c *candidate) account.Account {
	if e.MaxFor == 0 || c.isSubtest || e.ctx.Err() != nil ||
		c.baseline != nil && c.baseline.SetAsideRuns().Doubts() != "" {
		return account.Account{}
	}
	return account.OfSetAside(account.NotEndedInTime, 1)
}
