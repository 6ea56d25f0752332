package lines

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/frames"
	"github.com/windtunnel/windtunnel/internal/simlib/story/internal/race"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

const (
	maxDelays     = 3
	maxOvertakers = 4
)

// delay is a choice that matters to a failure and has made a task continue later.
type delay struct {
	Choice trace.Choice
	Site   trace.Site // the wait that the choice has prolonged
	// Overtakers are what other tasks did during the delay, in order: they noted a fact, or continued after a wait.
	Overtakers []trace.Site
}

// delays returns the last choices of r that have delayed a task at a line of the code under test. r has the events and
// choices that best explain a failed run. delays also adds the last stall (a delay of a ready task) of the task that
// has failed: unfinished shrinking leaves many stalls of other tasks, which would otherwise displace it.
func delays(o explore.Outcome, kept explore.Choices, r race.Race) (all []delay) {
	for _, c := range r.Choices {
		if site, ok := SiteOf(o, c); ok {
			all = append(all, delay{c, site, overtakers(o, r, c, site)})
		}
	}
	// If there are too many, drop stalls first, and keep the calls that a fault has made fail: a short stall often only
	// preserves the run's order, and explains little.
	isStall := func(d delay) bool { return !strings.Contains(d.Choice.Key, " site ") }
	for len(all) > maxDelays {
		i := max(slices.IndexFunc(all, isStall), 0)
		all = slices.Delete(all, i, i+1)
	}
	c, found := lastOwnStall(o, kept)
	if !found || len(r.Choices) == 0 || slices.ContainsFunc(all, func(d delay) bool { return d.Choice.Key == c.Key }) {
		return all
	}
	if site, ok := SiteOf(o, c); ok {
		all = slices.Insert(all, 0, delay{c, site, overtakers(o, r, c, site)})
	}
	return all
}

// lastOwnStall returns the failing task's last stall among the choices that shrinking has kept.
func lastOwnStall(o explore.Outcome, kept explore.Choices) (trace.Choice, bool) {
	for _, c := range slices.Backward(o.Choices) {
		// A lane names a node or a task. An Answer of 0 is the default: no stall.
		isOwn := o.Failure != nil && c.Lane == o.Failure.Who && c.At <= o.Failure.At
		if isOwn && strings.HasPrefix(c.Key, "stall ") && c.Answer != 0 && kept[c.Key] == c.Answer {
			return c, true
		}
	}
	return trace.Choice{}, false
}

// SiteOf returns the site (the place in a task's code) of the wait that a choice has prolonged, or of the call that it
// has made fail. Only the site of such a failed call has a Fact.
func SiteOf(o explore.Outcome, c trace.Choice) (trace.Site, bool) {
	fact := ""
	if strings.HasPrefix(c.Key, "fault site ") {
		fact = c.Text
	} else if !strings.HasPrefix(c.Key, "stall ") && !strings.HasPrefix(c.Key, "pick ") {
		return trace.Site{}, false
	}
	for _, s := range slices.Backward(o.Sites) {
		if s.World == c.World && s.Lane == c.Lane && s.Fact == fact && s.Step <= c.Step {
			return s, hasLine(s)
		}
	}
	return trace.Site{}, false
}

func hasLine(s trace.Site) bool { return len(frames.UnderTest(s.Stack, 1)) > 0 }

// momentOf returns when a fact was noted, or when a wait ended. Its step is 0 if the wait did not end.
func momentOf(s trace.Site) trace.Stamp {
	if s.Fact != "" {
		return trace.Stamp{Step: s.Step, At: s.At}
	}
	return trace.Stamp{Step: s.Resumed, At: s.ResumedAt}
}

// overtakers returns what other tasks did during a delay. It uses the first of these groups that is not empty: facts
// that package race has selected; facts of the same node; steps of the same node, which shares memory with the task;
// anything else.
func overtakers(o explore.Outcome, r race.Race, c trace.Choice, delayed trace.Site) []trace.Site {
	var kinds [4][]trace.Site
	for _, s := range o.Sites {
		m := momentOf(s)
		isDuring := m.Step > c.Step && m.At >= c.At && (delayed.Resumed == 0 || m.Step < delayed.Resumed)
		if !isDuring || s.World != c.World || s.Lane == c.Lane || !hasLine(s) {
			continue
		}
		isSelected := func(i int) bool { return o.Trace[i].Step == s.Step && o.Trace[i].Text == s.Fact }
		kind := 3
		switch isLocal := race.NodeOf(s.Lane) == race.NodeOf(c.Lane); {
		case s.Fact != "" && slices.ContainsFunc(r.Events, isSelected):
			kind = 0
		case s.Fact != "" && isLocal:
			kind = 1
		case isLocal:
			kind = 2
		}
		kinds[kind] = append(kinds[kind], s)
	}
	for _, found := range kinds {
		if len(found) > 0 {
			return rarest(found, o.Sites, maxOvertakers)
		}
	}
	return nil
}

// rarest returns at most n sites of different lines, in order. It prefers the sites that occur least often in the run,
// and so leaves out heartbeats. In a tie, it prefers the site that comes first in sites.
func rarest(sites, run []trace.Site, n int) (found []trace.Site) {
	known, visits := paths{}, map[string]int{}
	for _, s := range run {
		visits[known.of(s)]++
	}
	slices.SortStableFunc(sites, func(a, b trace.Site) int { return visits[known.of(a)] - visits[known.of(b)] })
	for _, s := range sites {
		isSame := func(other trace.Site) bool { return known.of(other) == known.of(s) }
		if len(found) < n && !slices.ContainsFunc(found, isSame) {
			found = append(found, s)
		}
	}
	slices.SortStableFunc(found, func(a, b trace.Site) int { return cmp.Compare(momentOf(a).Step, momentOf(b).Step) })
	return found
}

// paths caches the source lines of stacks, by the address of a stack's first element. That works because equal stacks
// of one run share their memory.
type paths map[*uintptr]string

// of returns the innermost lines of a site, or "" if it has none in the code under test.
func (p paths) of(s trace.Site) string {
	if len(s.Stack) == 0 {
		return ""
	}
	text, known := p[&s.Stack[0]]
	if !known {
		for _, line := range frames.UnderTest(s.Stack, delayedDepth) { // the innermost delayedDepth frames
			text += fmt.Sprint(line.File, line.Number)
		}
		p[&s.Stack[0]] = text
	}
	return text
}
