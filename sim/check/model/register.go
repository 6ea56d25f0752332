package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/windtunnel/windtunnel/internal/simlib/linear"
)

// Register is a single value that is read and written.
//
//	Read{}                 returns a V: the value written last, or initial
//	Write[V]{Value}        returns nothing
//	CompareAndSet[V]{...}  returns a bool: whether the value was Old, and is now New
//
// A history of any length is judged if it has no CompareAndSet, and all written values differ from each other and
// from initial.
func Register[V comparable](initial V) porcupine.Model {
	m := newModel(initial, func(value V, input, output any) (V, bool) {
		switch in := input.(type) {
		case Read:
			return value, matches(output, value)
		case Write[V]:
			return in.Value, noOutput(output)
		case CompareAndSet[V]:
			if value != in.Old {
				return value, matches(output, false)
			}
			return in.New, matches(output, true)
		}
		return value, false
	})
	return asRegister[V](m, func(input, output any) linear.Access {
		switch in := input.(type) {
		case Read:
			return reads(output)
		case Write[V]:
			return writes(in.Value, output)
		}
		return linear.Access{}
	})
}

// Read reads the value of a register.
type Read struct{}

func (Read) String() string { return "read" }

// Write sets the value of a register.
type Write[V comparable] struct{ Value V }

func (w Write[V]) String() string { return fmt.Sprintf("write %v", w.Value) }

// CompareAndSet sets the value of a register to New if it is Old.
type CompareAndSet[V comparable] struct{ Old, New V }

func (c CompareAndSet[V]) String() string { return fmt.Sprintf("set %v if %v", c.New, c.Old) }
