package timeline

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/base/eventtext"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// spanKind is a condition of a node or link that lasts for a while.
type spanKind string

const (
	down     spanKind = "down"
	paused   spanKind = "paused"
	stopping spanKind = "stopping"
	fault    spanKind = "fault"
)

// span is a period in which a condition holds. from and to are indexes of events; to is the constant none if the span
// lasts until the end of the run.
type span struct {
	kind     spanKind
	nodes    []int
	from, to int
	text     string
}

// findSpans derives the spans from events of nodes and faults.
func (s *scene) findSpans() {
	for i, e := range s.events {
		switch e.Kind {
		case trace.Node:
			s.nodeChanged(i, s.lanes[s.laneOf[i]].node, e.Text)
		case trace.Fault:
			s.faultChanged(i, e.Text)
		}
	}
}

func (s *scene) nodeChanged(at, node int, text string) {
	affects := func(kinds ...spanKind) func(span) bool {
		return func(p span) bool { return slices.Contains(kinds, p.kind) && p.nodes[0] == node }
	}
	switch eventtext.ParseChange(text) {
	case eventtext.Boot:
		s.closeSpans(at, affects(down, stopping, paused))
	case eventtext.Crash, eventtext.Exit:
		s.closeSpans(at, affects(stopping, paused))
		s.openSpan(down, at, text, node)
	case eventtext.Stop:
		s.openSpan(stopping, at, text, node)
	case eventtext.Pause:
		s.openSpan(paused, at, text, node)
	case eventtext.Resume:
		s.closeSpans(at, affects(paused))
	}
}

// faultChanged processes the faults of the nemesis ("begins: cut: a – b, +1s to +2s") and the faults of scripts.
func (s *scene) faultChanged(at int, text string) {
	same := func(other string) func(span) bool {
		return func(p span) bool { return p.kind == fault && p.text == other }
	}
	verb, what := eventtext.ParseFault(text)
	switch verb {
	case eventtext.Begins:
		s.openSpan(fault, at, what, s.affectedNodes(what)...)
	case eventtext.Ends:
		s.closeSpans(at, same(what))
	case eventtext.Partition, eventtext.Hold:
		s.openSpan(fault, at, text, s.affectedNodes(text)...)
	case eventtext.Heal:
		s.closeSpans(at, func(p span) bool {
			return p.kind == fault && eventtext.IsPartition(p.text)
		})
	case eventtext.Release:
		s.closeSpans(at, same(eventtext.Fault(eventtext.Hold, what)))
	}
}

func (s *scene) openSpan(kind spanKind, at int, text string, nodes ...int) {
	s.spans = append(s.spans, span{kind: kind, nodes: nodes, from: at, to: none, text: text})
}

func (s *scene) closeSpans(at int, which func(span) bool) {
	for i := range s.spans {
		if s.spans[i].to == none && which(s.spans[i]) {
			s.spans[i].to = at
		}
	}
}

// affectedNodes returns the nodes that a fault's text names. If it names none, the fault affects all nodes.
func (s *scene) affectedNodes(text string) []int {
	var nodes []int
	for _, word := range eventtext.Names(text) {
		if node, known := s.nodeIndex[word]; known && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	if len(nodes) > 0 {
		return nodes
	}
	for node, name := range s.nodes {
		if !isOutsideNodes(name) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// isOutsideNodes reports whether a name in scene.nodes is no real node. "world" has the events that belong to no node,
// and "check" has the messages of the test.
func isOutsideNodes(node string) bool { return node == "world" || node == "check" }
