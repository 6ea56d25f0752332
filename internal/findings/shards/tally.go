package shards

import (
	"cmp"
	"slices"

	"github.com/windtunnel/windtunnel/internal/gotest/assertions"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Tally is what runs have covered. Tallies add up over shards and over calls. Something that should have happened and
// did not is there with the count 0.
type Tally struct {
	Scenarios  map[string]Counts  `json:"scenarios,omitempty"` // or tests
	Rare       map[string]uint64  `json:"rare,omitempty"`      // runs that took each rare branch
	Assertions []assertions.Count `json:"assertions,omitempty"`
}

// Counts is what the runs of one scenario or test have covered.
type Counts struct {
	Runs        int               `json:"runs"`
	States      map[string]uint64 `json:"states,omitempty"` // how often each was reached
	Faults      map[string]Fault  `json:"faults,omitempty"` // by kind
	NotSearched string            `json:"not_searched,omitempty"`
}

// Fault counts one kind of fault.
type Fault struct {
	Injected  uint64 `json:"injected"`
	Effective uint64 `json:"effective"`
}

// CountsOf returns the counts of a single run.
func CountsOf(o explore.Outcome) Counts {
	c := Counts{Runs: 1}
	for _, state := range o.Reached {
		put(&c.States, state.Name, state.Times)
	}
	for _, f := range o.Faults {
		put(&c.Faults, f.Kind, Fault{f.Injected, f.Biting})
	}
	return c
}

// Demanded returns the tally of no runs, with all that runs should cover: by scenario, and the rare branches.
func Demanded(demands map[string]explore.Demands, rare []string) Tally {
	var t Tally
	for scenario, d := range demands {
		var c Counts
		for _, state := range d.Sometimes {
			put(&c.States, state, 0)
		}
		for _, kind := range d.Faults {
			put(&c.Faults, kind, Fault{})
		}
		put(&t.Scenarios, scenario, c)
	}
	for _, point := range rare {
		put(&t.Rare, point, 0)
	}
	return t
}

// Runs returns the number of all runs.
func (t *Tally) Runs() int {
	runs := 0
	for _, c := range t.Scenarios {
		runs += c.Runs
	}
	return runs
}

// add adds another tally, and shares no memory with it afterwards.
func (t *Tally) add(more Tally) {
	for scenario, c := range more.Scenarios {
		t.addCounts(scenario, c)
	}
	for point, taken := range more.Rare {
		put(&t.Rare, point, t.Rare[point]+taken)
	}
	for _, a := range more.Assertions {
		at, found := slices.BinarySearchFunc(t.Assertions, a, func(a, b assertions.Count) int {
			return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind))
		})
		if !found {
			t.Assertions = slices.Insert(t.Assertions, at, a)
			continue
		}
		a.Ran, a.Held = a.Ran || t.Assertions[at].Ran, a.Held+t.Assertions[at].Held
		t.Assertions[at] = a
	}
}

func (t *Tally) addCounts(scenario string, more Counts) {
	c := t.Scenarios[scenario]
	c.Runs += more.Runs
	c.NotSearched = cmp.Or(more.NotSearched, c.NotSearched)
	for state, times := range more.States {
		put(&c.States, state, c.States[state]+times)
	}
	for kind, f := range more.Faults {
		put(&c.Faults, kind, Fault{c.Faults[kind].Injected + f.Injected, c.Faults[kind].Effective + f.Effective})
	}
	put(&t.Scenarios, scenario, c)
}

func sum(tallies ...Tally) Tally {
	var all Tally
	for _, t := range tallies {
		all.add(t)
	}
	return all
}

// put sets a value in a map that may be nil.
func put[T any](m *map[string]T, key string, value T) {
	if *m == nil {
		*m = map[string]T{}
	}
	(*m)[key] = value
}
