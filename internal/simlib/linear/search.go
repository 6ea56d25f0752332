package linear

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// model is a porcupine.Model with a limited budget of trials. A trial is one call of the model's Step.
type model struct {
	porcupine.Model
	trialsLeft    int     // the remaining budget; negative once the search has given up
	deadStateCost int     // trials that it costs to remember a state that leads to no order; this bounds the memory
	sorter        *sorter // if it is not nil, it replaces the search, and each operation that it sorts costs a trial

	isLate func() bool // if it returns true, the search gives up as if no trials were left; may be nil
}

// maxPlaced is the longest order that is searched. Each operation takes a few hundred bytes of the stack, and Go ends a
// program whose stack reaches 1 GB.
const maxPlaced = 1 << 19

func newModel(original porcupine.Model) *model {
	m := &model{Model: original, trialsLeft: maxTrials}
	if m.Step == nil {
		m.Step = func(state, input, output any) (bool, any) {
			return original.StepContext(context.Background(), state, input, output)
		}
	}
	if m.Equal == nil {
		m.Equal = func(a, b any) bool { return a == b }
	}
	if m.DescribeState == nil {
		m.DescribeState = func(state any) string { return fmt.Sprint(state) }
	}
	return m
}

// finding is the result of a search.
type finding struct {
	whole   bool        // an order explains all responses
	order   []operation // explains every response before blocked's response, or all responses
	blocked *operation  // the first operation with an unexplained response; nil if whole, or if no trials were left
	states  []any       // the states in which blocked was tried
}

// search searches for a linearization, like porcupine does: it places one operation after the other into an order, and
// backtracks when none can follow. It remembers the earliest end of an operation that no attempted order gets past:
// that operation's response is unexplained. Operations with an earlier observed effect, or else an earlier response,
// are tried first.
//
// The operations must be sorted by their calls. Optional operations may be placed or not.
func (m *model) search(operations []operation) finding {
	s := m.newSearch(operations)
	if s.placeAll(m.Init(), nil) {
		return finding{whole: true, order: s.placed}
	}
	found := finding{order: s.best, states: s.states}
	if m.trialsLeft >= 0 {
		found.blocked = s.blocked
	}
	return found
}

func (m *model) newSearch(operations []operation) *search {
	s := &search{model: m, dead: map[[2]uint64][]any{}, furthest: -1}
	s.buildLists(operations)
	return s
}

// search is the state of one search for an order.
type search struct {
	*model
	closed entry               // head of the calls and ends of unplaced operations that must be placed
	open   entry               // head of the calls of unplaced operations that do not end, or may be left out
	placed []operation         // the order so far
	key    [2]uint64           // hash of the set of placed operations
	dead   map[[2]uint64][]any // states from which no order was found, by key

	furthest int64       // the latest end at which an attempt failed
	blocked  *operation  // the operation that has this end
	best     []operation // the order that was placed at that failure
	states   []any       // the states of the model in which blocked was tried
}

// entry is the call or the end of an operation, in a linked list of the entries that are not placed yet.
type entry struct {
	op         *operation
	position   int64 // the time of the call or the end
	isEnd      bool
	key        [2]uint64 // the operation's contribution to search.key
	end        *entry    // for a call, the entry of its end; nil if the operation may be left out
	prev, next *entry
}

func (s *search) buildLists(operations []operation) {
	var ordered, open []*entry
	for i := range operations {
		op := &operations[i]
		n := uint64(i)
		call := &entry{op: op, position: op.call, key: [2]uint64{choice.Mix(n, 1), choice.Mix(n, 2)}}
		if !op.optional {
			call.end = &entry{op: op, position: op.end, isEnd: true}
			ordered = append(ordered, call.end)
		}
		if op.optional || op.end == never {
			open = append(open, call)
		} else {
			ordered = append(ordered, call)
		}
	}
	s.closed.linkAll(ordered)
	s.open.linkAll(open)
}

func (e *entry) linkAll(all []*entry) {
	slices.SortStableFunc(all, func(a, b *entry) int { // on a tie, calls sort before ends: the operations overlap
		return cmp.Or(cmp.Compare(a.position, b.position), compareTrueFirst(b.isEnd, a.isEnd))
	})
	for _, next := range all {
		e.next, next.prev = next, e
		e = next
	}
}

// trial is an operation that the model's Step has accepted as the next in the order.
type trial struct {
	*entry
	after    any  // the state after the operation
	readOnly bool // the operation changes nothing, and its effect was not observed
}

// pending marks that the operation that was just placed is a pending operation: it is optional or has no response, so
// the order does not have to contain it at this position.
type pending struct{ before any } // the state before the operation

// placeAll places the remaining operations, starting in the given state. Operations that do not end are tried last,
// in the order called: most of them have no visible effect.
//
// If any order exists, some order has the fewest pending operations before the last completed operation. In that order,
// each pending operation changes the state, and the next operation depends on the change. Only such orders are tried: a
// write without a response is placed only right before an operation that sees its value, and so does not double the
// work.
func (s *search) placeAll(state any, last *pending) bool {
	trials, blocked := s.trials(state)
	if blocked == nil {
		return true
	}
	for _, t := range trials {
		if !s.ignores(t.op, t.after, last) && s.placeThenRest(t.entry, t.after, nil) {
			return true
		}
	}
	here := &pending{state}
	for e := s.open.next; e != nil && e.position <= blocked.position && s.trialsLeft >= 0; e = e.next {
		var placed *pending
		// An operation without a response need not be placed here, because it can also be placed last.
		if e.op.optional || e.op.lost && blocked.position != never {
			placed = here
		}
		s.trialsLeft--
		legal, after := s.Step(state, e.op.input, e.op.output)
		if !legal || placed != nil && s.Equal(state, after) || s.ignores(e.op, after, last) {
			continue
		}
		if s.placeThenRest(e, after, placed) {
			return true
		}
	}
	s.recordProgress(blocked, state) // record only at a dead end: a successful search needs no record
	return false
}

// ignores reports whether op would also be legal, and lead to the state after, without the pending operation that was
// placed just before it.
func (s *search) ignores(op *operation, after any, last *pending) bool {
	if last == nil {
		return false
	}
	s.trialsLeft--
	legal, without := s.Step(last.before, op.input, op.output)
	return legal && s.Equal(after, without)
}

// placeThenRest places an operation and then all others. If that fails, it places nothing.
func (s *search) placeThenRest(e *entry, after any, placed *pending) bool {
	if len(s.placed) == maxPlaced || s.isLate != nil && s.isLate() {
		s.trialsLeft = -1
	}
	if s.trialsLeft < 0 {
		return false
	}
	s.place(e)
	if !s.isDead(after) {
		if s.placeAll(after, placed) {
			return true
		}
		s.dead[s.key] = append(s.dead[s.key], after)
		s.trialsLeft -= s.deadStateCost
	}
	s.unplace(e)
	return false
}

// trials returns the operations that may be next and have an end, the most likely first. blocked is the earliest end of
// an unplaced operation, before which one of them must be placed.
func (s *search) trials(state any) (all []trial, blocked *entry) {
	e := s.closed.next
	for ; e != nil && !e.isEnd; e = e.next {
		s.trialsLeft--
		if legal, after := s.Step(state, e.op.input, e.op.output); legal {
			all = append(all, trial{e, after, e.op.effect == 0 && s.Equal(state, after)})
		}
	}
	slices.SortStableFunc(all, func(a, b trial) int {
		return cmp.Or(compareTrueFirst(a.readOnly, b.readOnly), cmp.Compare(a.latest(), b.latest()))
	})
	return all, e
}

func compareTrueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// latest returns the latest moment at which the operation can have happened.
func (e *entry) latest() int64 {
	if e.op.effect != 0 {
		return e.op.effect
	}
	return e.op.end
}

// recordProgress records how far the search came when no operation can follow.
func (s *search) recordProgress(blocked *entry, state any) {
	if blocked.position > s.furthest {
		s.furthest, s.blocked = blocked.position, blocked.op
		s.best, s.states = slices.Clone(s.placed), nil
	}
	known := func(other any) bool { return s.Equal(state, other) }
	if blocked.op == s.blocked && len(s.states) < maxReported && !slices.ContainsFunc(s.states, known) {
		s.states = append(s.states, state)
	}
}

// comparisonsPerTrial is how many states are compared in the time of a step of a model.
const comparisonsPerTrial = 4

func (s *search) isDead(state any) bool {
	s.trialsLeft -= len(s.dead[s.key]) / comparisonsPerTrial
	return slices.ContainsFunc(s.dead[s.key], func(other any) bool { return s.Equal(state, other) })
}

func (s *search) place(e *entry) {
	s.placed = append(s.placed, *e.op)
	s.toggleKey(e)
	e.unlink()
	if e.end != nil {
		e.end.unlink()
	}
}

func (s *search) unplace(e *entry) {
	s.placed = s.placed[:len(s.placed)-1]
	s.toggleKey(e)
	if e.end != nil {
		e.end.link()
	}
	e.link()
}

func (s *search) toggleKey(e *entry) {
	s.key[0] ^= e.key[0]
	s.key[1] ^= e.key[1]
}

func (e *entry) unlink() {
	e.prev.next = e.next
	if e.next != nil {
		e.next.prev = e.prev
	}
}

func (e *entry) link() {
	e.prev.next = e
	if e.next != nil {
		e.next.prev = e
	}
}
