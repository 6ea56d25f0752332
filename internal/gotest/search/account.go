package search

import (
	"cmp"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// countEnd adds the end of a run to an account, unless the run has failed. countFailures does that later, when it is
// known whether the failure counts.
func countEnd(a *account.Account, o explore.Outcome, r run.Result, interrupted bool) {
	switch {
	case o.Failure != nil:
	case len(o.Unknown) > 0 && interrupted:
		a.SetAside(account.Interrupted, 1)
	case len(o.Unknown) > 0:
		a.SetAside(account.NoResult, 1)
	case r.Ignored:
		a.SetAside(account.OtherMessage, 1)
	case r.Throttled:
		a.SetAside(account.Throttled, 1)
	case r.SkipsAll():
		a.SetAside(account.Skipped, 1)
	default:
		a.Passed++
		for _, gap := range r.Records.All(records.Gap) {
			a.AddGap(gap.Name, gap.Text)
		}
	}
}

// countFailures adds the failing runs of a campaign to the account of its report.
func (e *Engine) countFailures(report *Report) {
	test := e.roster.tests[report.Scenario]
	for _, found := range report.Found {
		switch {
		case e.env.dismisses(test, found):
			report.account.SetAside(account.LongDelay, found.Times)
		case found.Diverged != nil:
			report.account.SetAside(account.NotRepeated, found.Times)
		case e.splitter.judge(test, found) == onlyAlone:
			report.account.SetAside(account.OnlyAlone, found.Times)
		default:
			report.account.Failed += found.Times
		}
	}
}

// Account returns how the runs of all tests and subtests have ended.
func (r Result) Account() (sum account.Account) {
	for _, t := range slices.Concat(r.Tests, r.subtests()) {
		sum = sum.Plus(t.Account)
	}
	return sum
}

// inDoubt reports whether the test has no failure that counts, but runs that may be failures.
func (s Searchable) inDoubt() bool { return s.Account.Failed == 0 && s.Account.Doubts() != "" }

// conclusion returns the last line of a search without findings.
func (r Result) conclusion(noun string) string {
	if doubts := r.Account().Doubts(); doubts != "" {
		return "cannot tell: " + doubts
	}
	return "no failures" + cmp.Or(r.Coverage().caveat(noun), r.subtestCoverage().caveat("subtest"))
}
