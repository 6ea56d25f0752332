package check

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/windtunnel/windtunnel/sim/trace"
)

// fitsObservedOrder searches for a cheap proof that the operations are linearizable. It replays them in the order in
// which they were observed to take effect. If the model returns every response in that order, and every effect
// lies between its operation's call and return, the order is a valid linearization. An operation without an
// observed effect can be placed at any moment between its call and return at which the model gives its response
// and does not change.
//
// The result true is a proof. The result false proves nothing: another order may exist.
func fitsObservedOrder(model porcupine.Model, operations []porcupine.Operation) bool {
	parts := [][]porcupine.Operation{operations}
	if model.Partition != nil {
		parts = model.Partition(operations)
	}
	return !slices.ContainsFunc(parts, func(part []porcupine.Operation) bool {
		return !newWitness(model).explains(part)
	})
}

// witness replays the operations of one partition of a history, to prove that they are linearizable.
type witness struct {
	step    func(state, input, output any) (bool, any)
	equal   func(a, b any) bool
	state   any
	waiting []*porcupine.Operation // called, without an observed effect, and not yet placed
}

func newWitness(model porcupine.Model) *witness {
	w := &witness{step: model.Step, equal: model.Equal, state: model.Init()}
	if w.step == nil {
		w.step = func(state, input, output any) (bool, any) {
			return model.StepContext(context.Background(), state, input, output)
		}
	}
	if w.equal == nil {
		w.equal = func(a, b any) bool { return a == b }
	}
	return w
}

// event is a point in the replay: an operation's effect or, if no effect was observed, its call or its return.
type event struct {
	position int64
	kind     eventKind
	op       *porcupine.Operation
}

type eventKind uint8

const (
	effect eventKind = iota
	call
	end
)

// explains reports whether the order of the observed effects is a valid linearization of the operations.
func (w *witness) explains(operations []porcupine.Operation) bool {
	events, ok := eventsOf(operations)
	for i := 0; ok && i < len(events); i++ {
		switch e := events[i]; e.kind {
		case effect:
			ok = w.apply(e.op)
		case call:
			if !w.place(e.op) {
				w.waiting = append(w.waiting, e.op)
			}
		case end:
			ok = !slices.Contains(w.waiting, e.op)
		}
	}
	return ok
}

// eventsOf returns the events to replay, in order. ok is false if an effect lies outside the time of its
// operation.
func eventsOf(operations []porcupine.Operation) (events []event, ok bool) {
	events = make([]event, 0, 2*len(operations))
	for i := range operations {
		op := &operations[i]
		switch at, seen := op.Metadata.(trace.Stamp); {
		case !seen && op.Return == math.MaxInt64:
			// Without a response it is placed last, if it happened.
			events = append(events, event{op.Return, effect, op})
		case !seen:
			events = append(events, event{op.Call, call, op}, event{op.Return, end, op})
		case at.Position < op.Call || at.Position > op.Return:
			return nil, false
		default:
			events = append(events, event{at.Position, effect, op})
		}
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.position, b.position) })
	return events, true
}

// apply applies an operation to the state, and places the waiting operations that the new state explains.
func (w *witness) apply(op *porcupine.Operation) bool {
	legal, state := w.step(w.state, op.Input, op.Output)
	if !legal {
		return false
	}
	if !w.equal(w.state, state) {
		w.state = state
		w.waiting = slices.DeleteFunc(w.waiting, w.place)
	}
	return true
}

// place reports whether an operation can happen now without changing the state.
func (w *witness) place(op *porcupine.Operation) bool {
	legal, state := w.step(w.state, op.Input, op.Output)
	return legal && w.equal(w.state, state)
}
