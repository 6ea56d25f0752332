package series

import (
	"cmp"
	"slices"

	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
)

// Measured is what was counted in a job after its warm-up, until some time. It is not safe for concurrent use.
type Measured struct {
	// Partial means that some requests after the warm-up may be missing, because they were merged with warm-up
	// requests.
	Partial bool

	places tallies        // by datacenter and workflow
	parts  map[place]*Sum // caches the results of Of
}

// Sum is what was measured of the requests in a part of a job.
type Sum struct {
	stats.Requests
	Steps stats.Steps // without causes
}

// Measured returns what the windows after the warm-up have counted so far.
func (r *Recorder) Measured() *Measured {
	r.mu.Lock()
	defer r.mu.Unlock()
	m := &Measured{Partial: r.mixed, places: tallies{}, parts: map[place]*Sum{}}
	for at, tally := range r.measured {
		m.places.add(at, tally)
	}
	for i := range r.recent {
		m.Partial = r.divide(&r.recent[i], nil, m.places) || m.Partial
	}
	return m
}

// MeasuredBy returns what a gate has counted after the warm-up.
func MeasuredBy(totals *measured.Totals) *Measured {
	m := &Measured{Partial: totals.Inexact, places: tallies{}, parts: map[place]*Sum{}}
	for i := range totals.Parts {
		p := &totals.Parts[i]
		m.places.add(place{datacenter: p.Datacenter, workflow: p.Workflow}, &p.Tally)
	}
	return m
}

// Windowed returns the requests in all windows so far, with the warm-up.
func (r *Recorder) Windowed() (sum stats.Requests) {
	for _, total := range r.Totals() {
		requests := total.Tally.InRequests()
		sum.Merge(&requests)
	}
	return sum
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

// Times returns the selected times of all datacenters.
func (m *Measured) Times(of TimeSelector) *stats.Sketch {
	var sum stats.Sketch
	for at, tally := range m.places {
		of.add(&sum, at.workflow, tally)
	}
	return &sum
}

// Total is what was counted in one datacenter and workflow.
type Total struct {
	Datacenter, Workflow string
	Tally                *stats.Tally
}

// Totals returns what was counted so far, with the warm-up.
func (r *Recorder) Totals() []Total {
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
	return sums.sorted()
}

// Totals returns what was measured in each datacenter and workflow. The caller must not change the tallies.
func (m *Measured) Totals() []Total { return m.places.sorted() }

func (t tallies) sorted() (all []Total) {
	for at, tally := range t {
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

// divide adds each part of a window to warming, which may be nil, if the part belongs to the warm-up, and otherwise to
// after. A part into which several entries were merged may have requests of much earlier windows, so it counts as
// warm-up: then mixed is true.
func (r *Recorder) divide(w *stats.Window, warming, after tallies) (mixed bool) {
	isAfter := r.windowStart(w.K) >= r.config.WarmUp || r.config.WarmUp == 0
	for i := range w.Parts {
		p, to := &w.Parts[i], warming
		if isAfter && p.Merged > 0 && r.config.WarmUp > 0 {
			mixed = true
		} else if isAfter {
			to = after
		}
		if to != nil {
			to.add(place{datacenter: p.Datacenter, workflow: p.Workflow}, &p.Tally)
		}
	}
	return mixed
}
