package timeline

import (
	"encoding/json"
	"fmt"
	"io"
	"time"
)

// chromeEvent is one entry of the Trace Event Format. Times are microseconds, with three decimals.
type chromeEvent struct {
	Name     string         `json:"name"`
	Category string         `json:"cat,omitempty"`
	Phase    string         `json:"ph"`
	At       json.Number    `json:"ts,omitempty"`
	Lasts    json.Number    `json:"dur,omitempty"`
	Process  int            `json:"pid"`
	Thread   int            `json:"tid"`
	ID       int            `json:"id,omitempty"`
	Flow     int            `json:"bind_id,omitempty"` // slices with the same value are connected by arrows
	FlowOut  bool           `json:"flow_out,omitempty"`
	FlowIn   bool           `json:"flow_in,omitempty"`
	Args     map[string]any `json:"args,omitempty"`
}

// writeChrome writes every event as a slice of one nanosecond, because arrows can only connect slices. Faults,
// and nodes that are down, have a duration and are written as asynchronous slices of their node.
//
// The ends of an arrow are fields of the slices themselves. Separate flow events would be attached to the last
// slice of a task at that time, but a task often has many events at the same time.
func writeChrome(w io.Writer, s *scene) error {
	var all []chromeEvent
	for node, name := range s.nodes {
		all = append(all, chromeEvent{
			Name: "process_name", Phase: "M", Process: node + 1, Args: map[string]any{"name": name},
		})
	}
	for at, l := range s.lanes {
		all = append(all, chromeEvent{
			Name: "thread_name", Phase: "M", Process: l.node + 1, Thread: at + 1,
			Args: map[string]any{"name": l.name},
		})
	}
	sent, arrived := s.chromeFlows()
	for i, e := range s.events {
		c := s.chrome(i, "X")
		c.Name, c.Category, c.Lasts = e.Text, e.kindName(), "0.001"
		if c.Name == "" {
			c.Name = e.kindName()
		}
		c.Args = map[string]any{"step": e.Step}
		if e.ID != 0 {
			c.Args["id"], c.Args["cause"] = e.ID, e.Cause
		}
		_, c.FlowOut = sent[i]
		if c.FlowOut {
			c.Flow = i + 1
		} else if from, ok := arrived[i]; ok {
			c.Flow, c.FlowIn = from+1, true
		}
		all = append(all, c)
	}
	all = append(all, s.chromeSpans()...)
	return json.NewEncoder(w).Encode(map[string]any{"traceEvents": all, "displayTimeUnit": "ns"})
}

// chrome returns an entry with the time of event i, and with its node as the process and its lane as the thread.
func (s *scene) chrome(i int, phase string) chromeEvent {
	return chromeEvent{
		Phase: phase, At: microseconds(s.events[i].At),
		Process: s.lanes[s.laneOf[i]].node + 1, Thread: s.laneOf[i] + 1,
	}
}

// chromeFlows returns the events that sent a message which arrived or was lost, and, for each event that ends a
// message, the event that sent it.
func (s *scene) chromeFlows() (sent map[int]struct{}, arrived map[int]int) {
	sent, arrived = map[int]struct{}{}, map[int]int{}
	for _, m := range s.messages {
		if m.end != none {
			sent[m.send], arrived[m.end] = struct{}{}, m.send
		}
	}
	return sent, arrived
}

// chromeSpans returns the asynchronous slices for faults and for nodes that are down.
func (s *scene) chromeSpans() []chromeEvent {
	var all []chromeEvent
	id := 0
	for _, p := range s.spans {
		to := p.to
		if to == none {
			to = len(s.events) - 1
		}
		for _, node := range p.nodes {
			id++
			begin, end := s.chrome(p.from, "b"), s.chrome(to, "e")
			for _, c := range []*chromeEvent{&begin, &end} {
				c.Name, c.Category, c.Process, c.Thread, c.ID = p.text, string(p.kind), node+1, 0, id
			}
			all = append(all, begin, end)
		}
	}
	return all
}

func microseconds(at time.Duration) json.Number {
	return json.Number(fmt.Sprintf("%d.%03d", at/time.Microsecond, at%time.Microsecond))
}
