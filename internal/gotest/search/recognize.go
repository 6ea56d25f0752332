package search

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/findings/shards"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// lostFailure is a stored failure that its replay no longer has. The search may find it again, under another key.
type lostFailure struct {
	scenario string
	verdict.Stored
}

// recognize reports whether a replay has the failure of its file, whose key an edit or an upgrade may have changed.
func (p *replayer) recognize(test run.Test, scenario string, stored verdict.Stored, r findings.Replayed) bool {
	now := r.Outcome.Failure
	if now == nil {
		return false
	}
	_, formerKeys := test.FormerKeys(p.env.ctx, stored, r.Choices)
	p.recordRenaming(scenario, now, formerKeys)
	return r.Verdict != explore.OtherFailure || stored.MayBe(now, formerKeys)
}

func (p *replayer) recordRenaming(scenario string, now *explore.Failure, formerKeys []string) {
	path, name, _ := TestOf(scenario)
	p.env.Recorder.Renamed(shards.Renaming{Scenario: path + "." + topOf(name), Key: now.Key, Former: formerKeys})
}

// noteLost notes and prints that a replay has passed, or has met another failure than the accepted one of its file.
func (p *replayer) noteLost(scenario string, stored verdict.Stored, r findings.Replayed) {
	p.lost = append(p.lost, lostFailure{scenario, stored})
	other := r.Outcome.Failure
	if other == nil {
		p.env.printf("replayed %s: %s\n", ShortPath(r.Path), p.env.describePass(r))
		return
	}
	p.env.printf("replayed %s: it has another failure than the accepted one: %s\n", ShortPath(r.Path), other.Key)
	found, _ := p.unaccepted.Add(scenario, other)
	*found = r.Found()
}

// addUnaccepted adds the other failures that accepted files have met to the report of their test, unless it has them.
func (p *replayer) addUnaccepted(report *Report) {
	for _, found := range p.unaccepted.Of(report.Scenario) {
		same := func(f explore.Found) bool { return f.Outcome.Failure.Same(found.Outcome.Failure) }
		if !slices.ContainsFunc(report.Found, same) {
			report.Found = append(report.Found, *found)
			report.Runs++
			report.account = report.account.Plus(account.Account{Started: 1, Failed: 1})
		}
	}
}

// knownAs returns the known failure that the search has found again, or nil. A lost one still has its old key, so it
// takes a run to find out whether the new failure would have had that. It is found only once: several failures may have
// shared its key.
func (p *replayer) knownAs(test run.Test, scenario string, found explore.Found) *knownFailure {
	now := found.Outcome.Failure
	if k := p.known.Find(scenario, now); k != nil || now.Blocked {
		return k
	}
	for _, lost := range p.lost {
		if lost.scenario != scenario || !lost.Is(test.FormerKeys(p.env.ctx, lost.Stored, found.File.Choices)) {
			continue
		}
		p.lost = slices.DeleteFunc(p.lost, func(l lostFailure) bool {
			return l.scenario == scenario && l.Key == lost.Key
		})
		p.recordRenaming(scenario, now, []string{lost.Key})
		if k := p.known.Find(scenario, lost.Failure); k != nil && k.passes {
			return k
		}
		break
	}
	return nil
}
