package findings

import (
	"fmt"

	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// AccountOf returns how the runs of a scenario have ended, and what they could not check.
func AccountOf(r explore.Report) account.Account {
	a := account.Account{Started: r.Started, Passed: r.Passed, Failed: r.Failed, NotReached: GapsOf(r.Faults)}
	a.SetAside(account.Diverged, r.Unrepeated)
	a.SetAside(account.Inconclusive, r.Undecided)
	for _, check := range r.Vacuous {
		a.AddGap(check, "call Hold before World.Run and Linearizable after it, and let some operation succeed")
	}
	return a
}

// GapsOf returns a gap for each kind of fault that was selected, but can affect no node.
func GapsOf(faults []explore.Fault) []account.Gap {
	var a account.Account
	for _, fault := range faults {
		if fault.Injected == 0 {
			a.AddGap(fmt.Sprintf("the fault %q can affect no node", fault.Kind),
				"call Inject after AddNode, and name its nodes in Faults.Nodes")
		}
	}
	return a.NotReached
}

// Account returns the similar schedules that have not passed, if the failure is gone. They count as failed if Other is
// set, which the caller then has to report.
func (r Replayed) Account() account.Account {
	if r.Verdict != explore.Gone {
		return account.Account{}
	}
	a := account.OfAside(account.NearReplay, r.Failed).Plus(account.OfAside(account.Inconclusive, r.Undecided))
	if r.Other != nil {
		return a.Confirm(account.NearReplay)
	}
	return a
}
