package narrative

import (
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/sim/overlay"
)

// Position says where a step is, relative to the calls that the test makes. It is evidence for whose bug a race is.
type Position struct {
	// BetweenCalls reports a delay in the test's code, or before the first or after the last operation of its call.
	BetweenCalls bool
	// Interrupted is the function of the product that has used an object just before a delay, which a rival uses, too.
	Interrupted string
	InMock      bool // The step is in code of the test that the product has called.
}

// positionOf returns the position of the delay of a race in a selection's run.
func (t storyteller) positionOf(s *selection, r race, v view) Position {
	e := s.events[v.at]
	if e.origin == Test || t.isBetweenCalls(s, v.at) {
		return Position{BetweenCalls: true}
	}
	for _, i := range s.around(r.goroutine, v.at-1, -1, maxBefore) {
		before := s.events[i]
		conflicts := func(rival int) bool { return s.events[rival].conflicts(before) }
		// An operation on a channel mostly just hands work to the goroutine.
		if before.origin != Product || before.primitive == "" || !slices.ContainsFunc(r.rivalsIn(v), conflicts) {
			continue
		}
		for _, function := range []string{before.Function, before.caller.Function} {
			if function != "" && (function == e.Function || function == e.caller.Function) {
				return Position{Interrupted: functionName(function)}
			}
		}
	}
	return Position{}
}

// isInMock reports whether the product has called the test's code at a site.
func (t storyteller) isInMock(s *site, stack []overlay.Frame) bool {
	return s.origin == Test &&
		slices.ContainsFunc(stack, func(f overlay.Frame) bool { return OriginOf(t.Package, f.File) == Product })
}

// isBetweenCalls reports whether a delay in the product could as well be in the test's code that has called it.
func (t storyteller) isBetweenCalls(s *selection, at int) bool {
	e := s.events[at]
	neighbor := s.previous(at)
	if e.point != 0 && t.delayedAfter(s.stacks[e.stack]) {
		for neighbor = s.next(at); neighbor < len(s.events) && s.events[neighbor].line() == e.line(); {
			neighbor = s.next(neighbor)
		}
		if neighbor == len(s.events) {
			return false
		}
	}
	if e.inTest.File != "" {
		if neighbor < 0 {
			return true
		}
		other := s.events[neighbor]
		return (other.origin == Test || other.inTest != e.inTest) && other.callback == e.callback
	}
	// A statement such as "go pool.Close()" leaves no line of the test on the stack.
	stack := s.stacks[e.stack]
	return neighbor < 0 && slices.ContainsFunc(s.events[:at], func(start event) bool {
		if start.origin != Test || !t.source.StartsGoroutine(start.File, start.Line) {
			return false
		}
		name := functionName(stack.Function)
		name = name[strings.LastIndexByte(name, '.')+1:]
		return name != "" && strings.Contains(t.Package.Place(t.source, "", start.Frame).Text, name+"(")
	})
}
