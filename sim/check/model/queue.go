package model

import (
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/windtunnel/windtunnel/internal/simlib/linear"
)

// Queue is an unbounded first-in, first-out queue, which starts empty.
//
//	Enqueue[V]{Value}  returns nothing
//	Dequeue{}          returns a Maybe[V]: None if the queue is empty
//
// A history of any length is judged if all enqueued values differ. If they repeat, a few dozen concurrent enqueues can
// be too many, unless you record the effects of all operations (check.Operation.TookEffect).
func Queue[V comparable]() porcupine.Model {
	queue := linear.Object{
		IsQueue: true,
		Blank: func(initial any) (any, bool) {
			queued, ok := initial.([]V)
			return None[V](), ok && len(queued) == 0
		},
		Access: func(input, output any) linear.Access {
			switch in := input.(type) {
			case Enqueue[V]:
				return writes(Some(in.Value), output)
			case Dequeue:
				return reads(output)
			}
			return linear.Access{}
		},
	}
	return queue.Declare(porcupine.Model{
		Init: func() any { return []V(nil) },
		Step: func(state, input, output any) (bool, any) {
			queued := state.([]V)
			switch in := input.(type) {
			case Enqueue[V]:
				return noOutput(output), append(slices.Clip(queued), in.Value)
			case Dequeue:
				if len(queued) == 0 {
					return matches(output, None[V]()), queued
				}
				return matches(output, Some(queued[0])), queued[1:]
			}
			return false, queued
		},
		Equal:             func(a, b any) bool { return slices.Equal(a.([]V), b.([]V)) },
		DescribeOperation: describe,
	})
}

// Enqueue adds a value at the end.
type Enqueue[V comparable] struct{ Value V }

// Dequeue removes the first value.
type Dequeue struct{}

func (e Enqueue[V]) String() string { return fmt.Sprintf("enqueue %v", e.Value) }
func (Dequeue) String() string      { return "dequeue" }
