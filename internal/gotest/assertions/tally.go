package assertions

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// Count says in how many runs an assertion held that must do so in some.
type Count struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	File string `json:"file"`
	Line int    `json:"line"`
	Ran  bool   `json:"ran"`  // in some run
	Held int    `json:"held"` // runs
}

// identity is what makes calls one assertion.
type identity struct{ kind, name string }

// Tally counts over the runs of a search. The zero value is ready. Its methods are safe for concurrent use.
type Tally struct {
	Runs   int
	mu     sync.Mutex // guards Runs and counts
	counts map[identity]*Count
}

// Add counts the reports of one run, from all its processes.
func (t *Tally) Add(reports []overlay.Assertion) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.Runs++
	held := map[identity]bool{}
	for _, a := range reports {
		if !demanded(a.Kind) {
			continue
		}
		id := identity{a.Kind, a.Name}
		if t.counts == nil {
			t.counts = map[identity]*Count{}
		}
		if t.counts[id] == nil {
			t.counts[id] = &Count{Kind: a.Kind, Name: a.Name, File: a.File, Line: a.Line, Ran: true}
		}
		if a.Held && !held[id] {
			held[id] = true
			t.counts[id].Held++
		}
	}
}

// Counts returns the assertions that ran and those that are only declared, by name.
func (t *Tally) Counts(declared []Declared) []Count {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := map[identity]Count{}
	for id, count := range t.counts {
		all[id] = *count
	}
	ran := slices.Collect(maps.Values(all))
	for _, d := range declared {
		_, known := all[identity{d.Kind, d.Name}]
		if known || d.Computed && slices.ContainsFunc(ran, func(c Count) bool {
			return c.File == d.File && c.Line == d.Line
		}) {
			continue
		}
		all[identity{d.Kind, d.Name}] = Count{Kind: d.Kind, Name: d.Name, File: d.File, Line: d.Line}
	}
	return slices.SortedFunc(maps.Values(all), func(a, b Count) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind))
	})
}

// Describe returns the counts of some runs as text, in the form that the simulator has for the states that its runs
// must reach. It is empty if there are none.
func Describe(counts []Count, runs int) string {
	report, demands := explore.Report{Scenario: "assertions", Runs: runs}, explore.Demands{}
	for _, c := range counts {
		state := c.Name
		switch {
		case !c.Ran:
			state = fmt.Sprintf("%s (%s:%d did not run)", c.Name, c.File, c.Line)
		case c.Held == 0:
			state = fmt.Sprintf("%s (%s:%d was false)", c.Name, c.File, c.Line)
		case slices.Contains(demands.Sometimes, state): // of another kind
			state += " (" + c.Kind + ")"
		}
		demands.Sometimes = append(demands.Sometimes, state)
		report.Reached = append(report.Reached, explore.Count{Name: state, Times: uint64(c.Held)})
	}
	return explore.DescribeDemands([]explore.Report{report}, []explore.Demands{demands})
}
