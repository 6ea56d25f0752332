package journey

import (
	"maps"
	"slices"
)

// Gap is something that the groups do not check.
type Gap struct {
	Group        string // the name of the group that it limits, or empty
	What, Remedy string
}

// These are the remedies if no group can be derived from a step. A derived group sends variants of the step: the same
// request with other values.
const (
	addVariant    = "no variant could be derived: add a step that sends one"
	approachLimit = "no repetition was refused: if the service has a limit, add steps that leave room for only one more"
)

// Probe is the result of trying a candidate for a group against the service, before the search.
type Probe struct {
	Candidate Group
	Accepted  int  // how many times in a row the service has accepted the variant of a derived group
	Works     bool // the step has the same effect when it is sent from each of two browsers; see Plan.Twins
	// NeedsFirst says that the second request of a pair can be prepared only after the first one.
	NeedsFirst bool
}

// maxProbedPairs bounds the pairs of one run, because they are passed in an environment variable.
const maxProbedPairs = 50

// WithoutDependent returns the plan's groups, except the pairs of requests in which the second request needs a value
// from the first, although no placeholder says so. For example, the second request takes an ID from a list that is
// empty until the first request adds an element. To find these pairs, WithoutDependent calls probe with selected pairs
// that have the same first step.
func (p Plan) WithoutDependent(selected Selector, probe func([]Group) []Probe) []Group {
	var names []string
	for _, g := range p.Groups {
		names = append(names, g.Name(), g.Name()+browserSuffix)
	}
	isSelected, suspects := selected(names), make([][]Group, len(p.footprints))
	for _, g := range p.Groups {
		first := p.positions[g.Steps[0]]
		// g.Needs has the steps that are sent beforehand, because the group's last step depends on them.
		if (isSelected[g.Name()] || isSelected[g.Name()+browserSuffix]) && p.mayList(first, g.Needs) {
			suspects[first] = append(suspects[first], g)
		}
	}
	isDependent := map[string]bool{}
	for _, pairs := range suspects {
		if !slices.ContainsFunc(pairs, func(g Group) bool { return !p.IsLowPriority(g) }) {
			// Low-priority pairs are searched last and may get no time, so they are not worth a start of the service.
			continue
		}
		for chunk := range slices.Chunk(pairs, maxProbedPairs) {
			for _, result := range probe(chunk) {
				isDependent[result.Candidate.Name()] = result.NeedsFirst
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(p.Groups), func(g Group) bool { return isDependent[g.Name()] })
}

// mayList reports whether one of the steps named by ids provides a value, and may read a row that the step at the index
// earlier has inserted. A step's footprint describes what it reads and writes in the databases.
func (p Plan) mayList(earlier int, ids []string) bool {
	a := p.footprints[earlier].ofAnyRows()
	return slices.ContainsFunc(ids, func(id string) bool {
		step, b := p.journey.Steps[p.positions[id]], p.footprints[p.positions[id]]
		return len(step.Request.Provide) > 0 && !b.writes && (a.hidesWrite || a.createsRowsOf(b))
	})
}

// Resolve returns as groups the candidates that the service has accepted (see Group.Fit), and a gap for the other
// candidates. A candidate without a probe counts as refused.
func (d Derivation) Resolve(probes []Probe) (groups []Group, gaps []Gap) {
	open, most := maps.Clone(d.Gaps), map[string]int{}
	for _, p := range probes {
		g, fits := p.Candidate.Fit(p.Accepted)
		if fits {
			groups = append(groups, g)
			delete(open, g.Name())
		} else if g.Variant.Tries == maxTriesUncounted {
			most[g.Name()] = max(most[g.Name()], p.Accepted)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(open)) {
		// A limit of one request leaves no gap: the group that sends copies of the step already tests that limit.
		if most[name] != 1 {
			gaps = append(gaps, open[name])
		}
	}
	return groups, gaps
}
