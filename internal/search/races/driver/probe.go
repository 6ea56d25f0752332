package main

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

// probe tries candidates for groups before the search, each from the same saved data, and records in a journey.Probe
// whether the service accepts the candidate. Candidates with the same name are alternatives, so it skips the remaining
// alternatives once it has found a candidate that the service accepts.
func (t *groupTest) probe() {
	first := t.Start()
	t.Data.KeepSession()
	saved, decided := t.Data.Save(first.Before), map[string]bool{}
	for _, candidate := range t.groups {
		if decided[candidate.Name()] || saved.Restore() != nil {
			continue
		}
		p := journey.Probe{Candidate: candidate}
		switch {
		case candidate.HasTwoBrowsers():
			p.Works = t.worksFromBoth(candidate, saved.State)
		case candidate.Variant == nil:
			p.NeedsFirst = !t.canPrepare(candidate, false) && saved.Restore() == nil && t.canPrepare(candidate, true)
		default:
			p.Accepted = t.countAccepted(candidate)
			_, fits := candidate.Fit(p.Accepted) // whether the accepted variants make the candidate a group
			decided[candidate.Name()] = fits || p.Accepted == candidate.Variant.Tries
		}
		text, _ := json.Marshal(p) // Encoding plain values cannot fail.
		// Report the result to the search as a record. A Mark ends a period of the run, here the probe of one
		// candidate.
		records.Mark.Send(candidate.Name(), string(text))
	}
}

// takePrelude sends the steps that a group needs first, such as a login (see journey.Group.Prelude), and reports
// whether all of them have worked.
func (t *groupTest) takePrelude(u *user, g journey.Group) bool {
	steps := t.scriptOf(g).Preparation()
	return !slices.ContainsFunc(steps[len(steps)-len(g.Prelude()):], func(step journey.Step) bool {
		return t.service.sendStep(u, step) != nil
	})
}

// canPrepare reports whether the second request of a pair gets all its values, with or without the first request.
func (t *groupTest) canPrepare(pair journey.Group, afterFirst bool) bool {
	u, steps := t.preparedUser.clone(), t.scriptOf(pair).Steps
	if afterFirst && t.service.sendStep(u, steps[0]) != nil || !t.takePrelude(u, pair) {
		return false
	}
	_, err := u.Fill(steps[1])
	return err == nil
}

// worksFromBoth reports whether the step of a twin (a group that sends one step from two browsers) has the same effect
// from each browser alone. It may not, because a second login may end the first session. The tables that the login has
// changed are not compared, since a refusal may be a redirect that changes only these tables.
func (t *groupTest) worksFromBoth(twin journey.Group, before equivalence.State) bool {
	u := t.preparedUser.clone()
	if !t.takePrelude(u, twin) {
		return false
	}
	saved := t.Data.Save(t.Data.Read())
	ofLogin := equivalence.Changed(before, saved.State)
	var effects []string
	for _, step := range t.scriptOf(twin).Steps {
		if saved.Restore() != nil || t.service.sendStep(u, step) != nil {
			return false
		}
		changed := equivalence.Changed(saved.State, t.Data.Read())
		hasChanged, status := changed != nil, u.received[len(u.received)-1].Status
		changed = slices.DeleteFunc(changed, func(table string) bool { return slices.Contains(ofLogin, table) })
		effects = append(effects, fmt.Sprint(status, hasChanged, changed))
	}
	return effects[0] == effects[1]
}

// countAccepted returns how often in a row the variant of a candidate (its second request, with altered fields)
// succeeds and changes data.
func (t *groupTest) countAccepted(candidate journey.Group) int {
	u, state := t.preparedUser.clone(), t.Data.Read()
	step := t.scriptOf(journey.Group{Steps: candidate.Steps}).Steps[1]
	for n := range candidate.Variant.Tries {
		earlier, err := state, t.service.sendStep(u, candidate.Variant.Of(step, n+1))
		state = t.Data.Read()
		if err != nil || equivalence.Changed(earlier, state) == nil {
			return n
		}
	}
	return candidate.Variant.Tries
}
