package series

import (
	"cmp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/stats"
)

// Measured is what was counted in a job after its warm-up, until some time. It is not safe for concurrent use.
type Measured struct {
	places tallies
	parts  map[place]*Sum // what Of has returned
}

// Sum is what was measured of the requests in a part of a job.
type Sum struct {
	stats.Requests
	Steps stats.Steps // without causes
}

// Measured returns what was counted after the warm-up so far.
func (r *Recorder) Measured() *Measured {
	r.mu.Lock()
	defer r.mu.Unlock()
	m := &Measured{places: tallies{}, parts: map[place]*Sum{}}
	for at, tally := range r.measured {
		m.places.add(at, tally)
	}
	for i := range r.recent {
		if !r.isWarmUp(&r.recent[i]) {
			m.places.addWindow(&r.recent[i])
		}
	}
	return m
}

// Of returns the sum of one datacenter and workflow; "" stands for all of them. The caller must not change it.
func (m *Measured) Of(datacenter, workflow string) *Sum {
	part := place{datacenter: datacenter, workflow: workflow}
	if m.parts[part] == nil {
		sum := &Sum{}
		for at, tally := range m.places {
			if (datacenter == "" || at.datacenter == datacenter) && (workflow == "" || at.workflow == workflow) {
				requests := tally.InRequests()
				sum.Merge(&requests)
				sum.Steps = addSteps(sum.Steps, tally.Steps)
			}
		}
		m.parts[part] = sum
	}
	return m.parts[part]
}

// Total is what was counted in one datacenter and workflow.
type Total struct {
	Datacenter, Workflow string
	Tally                *stats.Tally
}

// Totals returns what was counted so far, with the warm-up.
func (r *Recorder) Totals() (all []Total) {
	r.mu.Lock()
	defer r.mu.Unlock()
	sums := tallies{}
	for _, stored := range []tallies{r.measured, r.warming} {
		for at, tally := range stored {
			sums.add(at, tally)
		}
	}
	for i := range r.recent {
		sums.addWindow(&r.recent[i])
	}
	for at, tally := range sums {
		all = append(all, Total{at.datacenter, at.workflow, tally})
	}
	slices.SortFunc(all, func(a, b Total) int {
		return cmp.Or(cmp.Compare(a.Datacenter, b.Datacenter), cmp.Compare(a.Workflow, b.Workflow))
	})
	return all
}

// tallies are sums by place.
type tallies map[place]*stats.Tally

func (t tallies) add(at place, tally *stats.Tally) {
	if t[at] == nil {
		t[at] = &stats.Tally{}
	}
	t[at].Merge(tally)
}

func (t tallies) addWindow(w *stats.Window) {
	for i := range w.Parts {
		t.add(place{datacenter: w.Parts[i].Datacenter, workflow: w.Parts[i].Workflow}, &w.Parts[i].Tally)
	}
}

// isWarmUp reports whether a window belongs to the warm-up.
func (r *Recorder) isWarmUp(w *stats.Window) bool {
	return time.Duration(w.K-r.table.first)*r.config.Window < r.config.WarmUp
}
