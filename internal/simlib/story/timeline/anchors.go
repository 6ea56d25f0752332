package timeline

import (
	"sort"

	"github.com/windtunnel/windtunnel/sim/trace"
)

// anchors finds the rows of a timeline at which the steps of a run begin, so that a moment of a history (a trace.Stamp)
// can be drawn beside the events of its step.
type anchors struct {
	events []row
	worlds []int // the first row of each World, including rows that are not drawn
	first  int   // the first row that is drawn
}

// newAnchors returns the anchors for all rows of a run, of which the first omitted rows are not drawn. Event IDs start
// again in each World.
func newAnchors(all []row, omitted int) anchors {
	a := anchors{events: all, worlds: []int{0}, first: omitted}
	last := uint64(0)
	for i, e := range all {
		if e.ID == 0 {
			continue
		}
		if e.ID <= last {
			a.worlds = append(a.worlds, i)
		}
		last = e.ID
	}
	return a
}

// find returns the row at which the step of a moment begins, or the next row.
func (a anchors) find(stamp trace.Stamp) int {
	world := min(stamp.World, len(a.worlds)-1)
	from, to := a.worlds[world], len(a.events)
	if world+1 < len(a.worlds) {
		to = a.worlds[world+1]
	}
	events := a.events[from:to]
	at := sort.Search(len(events), func(i int) bool { return events[i].Step >= stamp.Step })
	for i := at; i < len(events) && events[i].Step == stamp.Step; i++ {
		if events[i].Kind == trace.Step { // rows before it are choices about this step
			at = i
			break
		}
	}
	return from + min(at, len(events)-1)
}

// event returns the index, among the rows that are drawn, of the row at which a moment is shown.
func (a anchors) event(stamp trace.Stamp) int { return max(0, a.find(stamp)-a.first) }

// before reports whether a moment precedes everything that is drawn.
func (a anchors) before(stamp trace.Stamp) bool { return a.find(stamp) < a.first }
