package recheck

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/search"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// isAccepted reports whether the user has accepted a failure, and it is not the failure that is looked for. An accepted
// failure may differ from the sought failure only in the values of its message.
func (s *session) isAccepted(f explore.Failure) bool {
	return slices.ContainsFunc(s.accepted, func(accepted verdict.Stored) bool {
		return (accepted.MayBe(&f, nil) || accepted.IsExit(&f)) &&
			(!s.isRecorded(f) || accepted.HasValues(&f) && !accepted.HasValues(verdict.CauseOf(s.File)))
	})
}

// withoutAccepted removes the accepted findings. The search has set their runs aside, because such a failure may end a
// test before the check that is looked for.
func (t goTest) withoutAccepted(r search.Result) search.Result {
	r.Findings = slices.DeleteFunc(slices.Clone(r.Findings), func(f explain.Finding) bool {
		isAccepted := t.session.isAccepted(*f.Failure) && !t.isWanted(f)
		if isAccepted {
			r.Other = r.Other.Plus(acceptedRuns(f.Key, 0))
		}
		return isAccepted
	})
	return r
}

// acceptedRuns returns the account of some runs with an accepted failure.
func acceptedRuns(key string, runs int) account.Account {
	a := account.OfFailed(account.Facts{Accepted: true}, runs)
	a.AddGap("what follows the accepted failure "+key, "fix that, too")
	return a
}
