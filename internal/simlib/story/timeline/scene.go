package timeline

import (
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/eventtext"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// scene is a run with its parts and their relations. Events and choices are identified by their index; -1 means
// none.
type scene struct {
	events []row
	nodes  []string // in order of appearance
	lanes  []lane   // in order of appearance
	laneOf []int    // by event: the lane on which it is drawn
	cause  []int    // by event: the event that has caused it

	messages      []message
	spans         []span // intervals that are drawn across several events
	clocks        []clock
	choiceEffects [][2]int // a choice, and the event that it affected
	failed        int      // the event of the failure

	nodeIndex, laneIndex map[string]int
}

// lane is a column of the timeline. It has the events of a task or of a node.
type lane struct {
	name string
	node int
}

const none = -1

// newScene finds the parts of a run. who is the name of the lane on which the failure is drawn, or empty.
func newScene(events []row, who string) *scene {
	s := &scene{
		events: events, laneOf: make([]int, len(events)), cause: make([]int, len(events)), failed: none,
		nodeIndex: map[string]int{}, laneIndex: map[string]int{},
	}
	for i, e := range events {
		s.laneOf[i] = s.lane(e.Lane)
		if e.Kind == trace.Fail && s.failed == none {
			s.failed = i
		}
	}
	s.findCauses()
	s.findMessages()
	s.findSpans()
	s.findClocks()
	s.findDecisions()
	if at, known := s.laneIndex[who]; known && s.failed != none {
		s.laneOf[s.failed] = at
	}
	return s
}

// lane returns the index of a lane. It adds the lane, and its node, if they are new.
func (s *scene) lane(name string) int {
	at, known := s.laneIndex[name]
	if known {
		return at
	}
	node, _, _ := strings.Cut(name, "/")
	if before, number, restarted := cutLast(node, '#'); restarted && isNumber(number) {
		node = before // "g1#2/push" is a task of g1 after its second restart
	}
	if _, known := s.nodeIndex[node]; !known {
		s.nodeIndex[node] = len(s.nodes)
		s.nodes = append(s.nodes, node)
	}
	s.laneIndex[name] = len(s.lanes)
	s.lanes = append(s.lanes, lane{name, s.nodeIndex[node]})
	return len(s.lanes) - 1
}

func cutLast(s string, by byte) (before, after string, found bool) {
	at := strings.LastIndexByte(s, by)
	if at < 0 {
		return s, "", false
	}
	return s[:at], s[at+1:], true
}

func isNumber(s string) bool {
	_, err := strconv.ParseUint(s, 10, 64)
	return err == nil
}

// findCauses replaces IDs by indexes. Each World of a run numbers its events from the start.
func (s *scene) findCauses() {
	position := map[uint64]int{}
	last := uint64(0)
	for i, e := range s.events {
		if e.ID != 0 {
			if e.ID <= last {
				clear(position)
			}
			last = e.ID
			position[e.ID] = i
		}
		s.cause[i] = none
		if at, known := position[e.Cause]; known && e.Cause != e.ID {
			s.cause[i] = at
		}
	}
}

// message is a sent message. end is its delivery or loss, or none if the run ended first.
type message struct {
	send, end int
	lost      bool
}

func (s *scene) findMessages() {
	open := map[int]int{} // the index of each message that has no end yet, by its send event
	for i, e := range s.events {
		switch e.Kind {
		case trace.Send:
			open[i] = len(s.messages)
			s.messages = append(s.messages, message{send: i, end: none})
		case trace.Deliver, trace.Drop:
			from := s.cause[i]
			if from == none || s.events[from].Kind != trace.Send {
				break // a message that was delivered but never read is dropped, too
			}
			m := message{send: from, end: i, lost: e.Kind == trace.Drop}
			if at, waits := open[from]; waits {
				s.messages[at] = m
				delete(open, from)
			} else {
				s.messages = append(s.messages, m) // a duplicate
			}
			if m.lost {
				s.laneOf[i] = s.receiver(e.Text, s.laneOf[i])
			}
		}
	}
}

// receiver returns the lane of the node that a message is sent to.
func (s *scene) receiver(text string, otherwise int) int {
	_, to, _ := eventtext.ParseMessage(text)
	if _, known := s.nodeIndex[to]; !known {
		return otherwise
	}
	return s.lane(to)
}

// findDecisions connects a choice about a task to the step that it led to, and any other choice to the event in
// which it was asked for.
func (s *scene) findDecisions() {
	next := make(map[int]int) // next step by lane, in a loop from the end
	for i := len(s.events) - 1; i >= 0; i-- {
		switch s.events[i].Kind {
		case trace.Step:
			next[s.laneOf[i]] = i
		case kindChoice:
			if step, known := next[s.laneOf[i]]; known && s.events[i].isChoiceOfKind("pick", "stall") {
				s.choiceEffects = append(s.choiceEffects, [2]int{i, step})
			} else if s.cause[i] != none {
				s.choiceEffects = append(s.choiceEffects, [2]int{i, s.cause[i]})
			}
		}
	}
	slices.Reverse(s.choiceEffects)
}
