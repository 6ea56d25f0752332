package search

import (
	"cmp"
	"fmt"

	"github.com/windtunnel/windtunnel/internal/findings/account"
)

// addSuiteAccounts adds to each test's account what Traits.Accounts reports: further runs, and what was not checked. It
// then prints the runs that were set aside, and what was not checked, for the whole search.
func (r *roster) addSuiteAccounts() {
	if r.env.traits.Accounts == nil {
		return
	}
	for i, more := range r.env.traits.Accounts(r.accounted) {
		t := &r.accounted[i]
		if passed := r.passed[t.Name()]; t.Runs == 0 { // The baseline has excluded an enumerated group.
			more = more.Plus(account.Account{Started: passed, Passed: passed})
		}
		t.Account, t.Orders.Passed = t.Account.Plus(more), more.Passed
		if t.inDoubt() && t.Reason == "" {
			t.Reason = t.Account.Doubts()
			r.noVerdict(*t)
		}
	}
	if !r.env.traits.AreGoTests { // Otherwise Engine.Search prints it.
		r.env.printAccount(Result{Tests: r.accounted}.Account())
	}
}

// couldShowRace reports whether a group of windtunnel races has had a run that would have shown a race. A group that
// was skipped or had no time has a Reason.
func (s Searchable) couldShowRace() bool {
	return s.Reason == "" && s.Account.Passed+s.Account.Failed > 0 && !s.Orders.neverSuffice()
}

// printNoGroupSearched is printVerdict for a search in which no group could have shown a race.
func (e *Engine) printNoGroupSearched(a account.Account) error {
	const objection = "no group could be searched"
	e.env.Recorder.SetNoGroupSearched()
	if e.env.Shard.Count() > 1 && a.Doubts() == "" { // An error would fail the merge, whatever other shards have done.
		e.env.printf("%s in this shard; windtunnel merge gives the verdict\n", objection)
		return nil
	}
	e.env.printf("cannot tell: %s\n", objection)
	if e.result.Coverage().Percent() < e.env.MinSearched && a.Objection(false) == "" {
		return nil // --min-searched has an exit code of its own.
	}
	return fmt.Errorf("the search has no verdict: %s", cmp.Or(a.Doubts(), objection))
}
