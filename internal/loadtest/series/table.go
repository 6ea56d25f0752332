package series

import (
	"maps"
	"time"

	"github.com/windtunnel/windtunnel/core/stats"
)

// Bounds of a series. A cell takes 1 to 4 KB.
const (
	// MaxPoints is the maximum length of a series.
	MaxPoints = 600
	maxCells  = 20_000 // points of all lines together
)

// maxSteps is how many steps of workflows have a line of their own: those that ended first.
const maxSteps = 64

// place names a line: a workflow, a step of one, a datacenter, or none of them for the whole job.
type place struct{ datacenter, workflow, step string }

// cell is what happened to requests in one step of the table at one place.
type cell struct {
	counts         stats.Counts
	iterations     uint64 // that ended
	latency, delay stats.Sketch
	phases         *stats.PhaseTimes
	errors         map[string]uint64
}

func (c *cell) add(counts stats.Counts, iterations uint64, latency, delay *stats.Sketch, phases *stats.PhaseTimes) {
	c.counts, _ = c.counts.Add(counts) // cannot overflow: the gate refuses such counts
	c.iterations += iterations
	c.latency.Merge(latency)
	c.delay.Merge(delay)
	c.phases = c.phases.Plus(phases)
}

func (c *cell) merge(o *cell) {
	c.add(o.counts, o.iterations, &o.latency, &o.delay, o.phases)
	for cause, n := range o.errors {
		c.fail(cause, n)
	}
}

func (c *cell) fail(cause string, n uint64) {
	if c.errors == nil {
		c.errors = map[string]uint64{}
	}
	c.errors[cause] += n
}

func (c *cell) clone() cell {
	return cell{
		c.counts, c.iterations, c.latency.Clone(), c.delay.Clone(), (*stats.PhaseTimes)(nil).Plus(c.phases),
		maps.Clone(c.errors),
	}
}

// table has the cells of all places. When it has too many cells, it doubles the length of its time steps.
type table struct {
	first int64 // the window at which the series starts
	width int64 // windows in a time step
	steps int   // number of time steps in use
	lines map[place][]cell
	named map[place]bool // the workflow steps that have a line; shared with copies of the table
}

// newTable returns an empty table with steps of a second, or of one window if that is longer.
func newTable(first int64, window time.Duration) *table {
	width := int64((time.Second + window - 1) / window)
	return &table{first: first, width: width, lines: map[place][]cell{}, named: map[place]bool{}}
}

// emptyCopy returns an empty table with the same steps.
func (t *table) emptyCopy() *table {
	return &table{first: t.first, width: t.width, steps: t.steps, lines: map[place][]cell{}, named: t.named}
}

// step returns the step of window k. A window before the first belongs to the first step.
func (t *table) step(k int64) int { return int(max(0, k-t.first) / t.width) }

// reach makes room for window k.
func (t *table) reach(k int64) {
	for t.step(k) >= MaxPoints || t.step(k)*len(t.lines) >= maxCells && t.step(k) > 0 {
		t.double()
	}
	t.steps = max(t.steps, t.step(k)+1)
}

// double makes one step of each two.
func (t *table) double() {
	t.width *= 2
	t.steps = (t.steps + 1) / 2
	for at, cells := range t.lines {
		half := make([]cell, (len(cells)+1)/2)
		for i := range cells {
			if i%2 == 0 {
				half[i/2] = cells[i]
			} else {
				half[i/2].merge(&cells[i])
			}
		}
		t.lines[at] = half
	}
}

// at returns the cell of window k at a place. reach must have made room for k.
func (t *table) at(where place, k int64) *cell {
	i := t.step(k)
	line := t.lines[where]
	for len(line) <= i {
		line = append(line, cell{})
	}
	t.lines[where] = line
	return &line[i]
}

// add counts a window.
func (t *table) add(w *stats.Window) {
	for i := range w.Parts {
		p := &w.Parts[i]
		places := []place{{}, {workflow: p.Workflow}, {datacenter: p.Datacenter}}
		if p.Workflow == "" {
			places = places[:1] // the gate sent only the window's counts
		}
		requests, iterations := p.Tally.InRequests(), uint64(0)
		if p.Tally.HasIterations() {
			iterations = p.Tally.Counts.Sent()
		}
		for _, where := range places {
			m := &requests.Measures
			t.at(where, w.K).add(requests.Counts, iterations, &m.Latency, &m.SendLag, m.Phases)
		}
		for j := range p.Tally.Steps {
			t.addStep(p.Workflow, &p.Tally.Steps[j], w.K)
		}
	}
}

func (t *table) addStep(workflow string, s *stats.Step, k int64) {
	where := place{workflow: workflow, step: s.Name}
	if !t.named[where] {
		if len(t.named) == maxSteps {
			return
		}
		t.named[where] = true
	}
	t.at(where, k).add(s.Counts, 0, &s.Service, &stats.Sketch{}, nil)
}

// combined returns a copy of the cells at a place, with those of another table of the same steps added.
func (t *table) combined(where place, newer *table) []cell {
	cells := make([]cell, t.steps)
	for i := range cells {
		cells[i] = t.sum(where, newer, i)
	}
	return cells
}

// sum returns cell i at a place, with the same cell of newer added. The caller must not change the result.
func (t *table) sum(where place, newer *table, i int) (sum cell) {
	if line := t.lines[where]; i < len(line) {
		sum = line[i]
	}
	if line := newer.lines[where]; i < len(line) && (!line[i].counts.IsZero() || line[i].latency.Count() > 0) {
		sum = sum.clone()
		sum.merge(&line[i])
	}
	return sum
}
