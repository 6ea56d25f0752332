package race

import (
	"sort"
	"strings"

	"github.com/windtunnel/windtunnel/sim/trace"
)

// run finds events in a trace. All results are indexes in it, and -1 means none.
type run struct {
	events []trace.Event
	worlds []int // the first event of each World, and the end of the trace
}

func newRun(events []trace.Event) run {
	r := run{events: events, worlds: []int{0}}
	last := uint64(0)
	for i, e := range events {
		if e.ID == 0 {
			continue // a log line
		}
		if e.ID <= last { // each World numbers its events from the start
			r.worlds = append(r.worlds, i)
		}
		last = e.ID
	}
	r.worlds = append(r.worlds, len(events))
	return r
}

// firstEventOf returns the first event of the step that at identifies by its World and its step number.
func (r run) firstEventOf(at trace.Stamp) int {
	if at.Step == 0 || at.World+1 >= len(r.worlds) {
		return -1
	}
	first := r.worlds[at.World]
	world := r.events[first:r.worlds[at.World+1]]
	i := sort.Search(len(world), func(i int) bool { return world[i].Step >= at.Step })
	if i == len(world) || world[i].Step != at.Step {
		return -1
	}
	return first + i
}

// cause returns the event that caused the given event.
func (r run) cause(of int) int {
	id := r.events[of].Cause
	for i := of - 1; i >= 0 && id != 0; i-- {
		if r.events[i].ID == id {
			return i
		}
	}
	return -1
}

// stepOf returns the step of a task in which an event happened.
func (r run) stepOf(event int) int {
	for i := event; i >= 0 && r.events[i].Step == r.events[event].Step; i-- {
		if r.events[i].Kind == trace.Step {
			return i
		}
	}
	return -1
}

// factsOf returns what a task noted or logged in a step.
func (r run) factsOf(step int) (facts []int) {
	for i := step + 1; i < len(r.events) && r.events[i].Step == r.events[step].Step; i++ {
		if isFact(r.events[i]) {
			facts = append(facts, i)
		}
	}
	return facts
}

// NodeOf returns the node of a lane, which names a node and one of its tasks, as in "g1/push".
func NodeOf(lane string) string {
	node, _, _ := strings.Cut(lane, "/")
	return node
}

func isFact(e trace.Event) bool { return e.Kind == trace.Note || e.Kind == trace.Log }
