package recheck

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// isAccepted reports whether a failure is an accepted one, and not the one that is looked for.
func (s *session) isAccepted(f explore.FileFailure) bool {
	return !s.isWanted(f) && slices.ContainsFunc(s.Accepted, func(a explore.FileFailure) bool { return same(a, f) })
}

// withoutAccepted sets the runs with accepted failures aside. They are no passes: such a failure may end a test before
// the check that is looked for.
func withoutAccepted(r search.Result, isAccepted func(explain.Finding) bool) search.Result {
	for _, f := range r.Findings {
		if isAccepted(f) {
			r.Other = r.Other.Plus(acceptedRuns(f.Key, f.Times))
			r.Other.Started, r.Other.Failed = r.Other.Started-f.Times, r.Other.Failed-f.Times
		}
	}
	r.Findings = slices.DeleteFunc(slices.Clone(r.Findings), isAccepted)
	return r
}

// acceptedRuns returns the account of some runs with an accepted failure.
func acceptedRuns(key string, runs int) account.Account {
	a := account.OfAside(account.Accepted, runs)
	a.AddGap("what follows the accepted failure "+key, "fix that, too")
	return a
}

func (t goTest) isAccepted(f explain.Finding) bool {
	return t.session.isAccepted(failureOf(f)) && !t.isWanted(f)
}
