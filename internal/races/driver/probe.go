package main

import (
	"encoding/json"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/db/dbstate"
	"github.com/windtunnel/windtunnel/internal/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/races/journey"
)

// probe sends the variant of each candidate in place of its first step, from the same data. It records a
// journey.Probe for each, until a candidate of its name fits.
func (t *groupTest) probe() {
	first := t.Start()
	t.Data.KeepSession()
	saved, decided := t.Data.Save(first.Before), map[string]bool{}
	for _, candidate := range t.groups {
		if decided[candidate.Name()] || saved.Restore() != nil {
			continue
		}
		var accepted int
		if candidate.HasTwoBrowsers() {
			accepted = t.countWorking(saved)
		} else {
			accepted = t.countAccepted(candidate)
			_, fits := candidate.Fit(accepted)
			decided[candidate.Name()] = fits || accepted == candidate.Variant.Tries
		}
		text, _ := json.Marshal(journey.Probe{Candidate: candidate, Accepted: accepted}) // Encoding cannot fail.
		records.Mark.Send(candidate.Name(), string(text))
	}
}

// countWorking returns how many requests of the current group succeed and change data when each is sent alone. A second
// login may have been refused with a redirect, or may have ended the first session.
func (t *groupTest) countWorking(saved *dbstate.Saved) (count int) {
	for _, step := range t.script.Steps {
		if saved.Restore() == nil && t.service.take(t.user.clone(), step) == nil &&
			equivalence.Changed(saved.State, t.Data.Read()) != nil {
			count++
		}
	}
	return count
}

// countAccepted returns how often in a row the variant of a candidate succeeds and changes data.
func (t *groupTest) countAccepted(candidate journey.Group) int {
	u, state := t.common.clone(), t.Data.Read()
	step := t.scriptOf(journey.Group{Steps: candidate.Steps}).Steps[1]
	for n := range candidate.Variant.Tries {
		earlier, err := state, t.service.take(u, candidate.Variant.Of(step, n+1))
		state = t.Data.Read()
		if err != nil || equivalence.Changed(earlier, state) == nil {
			return n
		}
	}
	return candidate.Variant.Tries
}
