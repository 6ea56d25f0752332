package races

import (
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/search"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
)

// A groupList lists all groups that were planned for all journeys. Each group is either sent, or has a reason why it is
// not.
type groupList struct {
	early, late []journey.Group // late groups are less promising, and wait for all early groups
	unsent      []unsentGroup
}

type unsentGroup struct{ name, reason string }

// Reasons why a group is not sent. nameTheLogin is advice that may follow noSecondUse.
const (
	tooManyPairs = "the journey has too many unlikely pairs; select some with --run, or split it into shorter workflows"
	noSecondUse  = "the request does not work from a second browser, even after that has repeated the steps before it"
	nameTheLogin = "; if a user may have two sessions, let the journey log in with a step named login"
)

// selectorOf returns the selector for the values of --run and --skip.
func selectorOf(pattern, without string) journey.Selector {
	return func(names []string) map[string]bool {
		selected := map[string]bool{}
		for _, name := range gotest.Select(pattern, names) {
			name, _, _ = strings.Cut(name, "/")
			selected[name] = true
		}
		if without != "" {
			for _, name := range gotest.Select(without, names) {
				delete(selected, name)
			}
		}
		return selected
	}
}

// add adds the groups of a plan with their twins, which send the second request from a second browser. The twins come
// after the other groups, unless twinsFirst is set.
func (r *groupList) add(
	j journey.Journey, plan journey.Plan, selected journey.Selector, works func(journey.Group) bool, twinsFirst bool,
) {
	twins, failed := plan.Twins(selected, works)
	groups := slices.Concat(plan.Groups, twins)
	if twinsFirst {
		groups = slices.Concat(twins, plan.Groups)
	}
	for _, g := range groups {
		if plan.IsLowPriority(g) {
			r.late = append(r.late, g)
		} else {
			r.early = append(r.early, g)
		}
	}
	reason := noSecondUse
	if !j.HasLogin() {
		reason += nameTheLogin
	}
	for _, g := range failed {
		r.unsent = append(r.unsent, unsentGroup{g.Name(), reason})
	}
	for _, name := range plan.Omitted {
		r.unsent = append(r.unsent, unsentGroup{name, tooManyPairs})
	}
}

func (r *groupList) groups() []journey.Group { return slices.Concat(r.early, r.late) }

// maxNamedUnsent bounds the unsent groups that reports list by their names.
const maxNamedUnsent = 1000

// unsentTests returns a report entry for each group that was never sent; see search.Traits.Unsent. It leaves out the
// groups in sent, which also has the groups that were sent to replay failure files.
func (r *groupList) unsentTests(path string, sent []journey.Group) (tests []search.Searchable) {
	isSent := map[string]bool{}
	for _, g := range sent {
		isSent[g.Name()] = true
	}
	further := 0
	for _, g := range r.unsent {
		switch {
		case isSent[g.name]:
		case len(tests) >= maxNamedUnsent && g.reason == tooManyPairs:
			further++
		default:
			tests = append(tests, search.Searchable{Package: path, Test: g.name, Reason: g.reason, Unsent: 1})
		}
	}
	if further > 0 {
		name := fmt.Sprintf("(%d further pairs)", further)
		tests = append(tests, search.Searchable{Package: path, Test: name, Reason: tooManyPairs, Unsent: further})
	}
	return tests
}
