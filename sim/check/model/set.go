package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// Set is a set of values, which starts empty. Each value is checked separately.
//
//	Add[V]{Value}       returns a bool: whether the value was added, because it was not in the set
//	Remove[V]{Value}    returns a bool: whether the value was removed, because it was in the set
//	Contains[V]{Value}  returns a bool
//
// In a system that does not report that, Add and Remove may return nil.
func Set[V comparable]() porcupine.Model {
	m := newModel(false, func(present bool, input, output any) (bool, bool) {
		switch input.(type) {
		case Add[V]:
			return true, noOutput(output) || matches(output, !present)
		case Remove[V]:
			return false, noOutput(output) || matches(output, present)
		case Contains[V]:
			return present, matches(output, present)
		}
		return present, false
	})
	m.Partition = partition(func(input any) any {
		switch in := input.(type) {
		case Add[V]:
			return in.Value
		case Remove[V]:
			return in.Value
		case Contains[V]:
			return in.Value
		}
		return nil
	})
	return m
}

// Add adds a value to a set.
type Add[V comparable] struct{ Value V }

// Remove removes a value from a set.
type Remove[V comparable] struct{ Value V }

// Contains reads whether a value is in a set.
type Contains[V comparable] struct{ Value V }

func (a Add[V]) String() string      { return fmt.Sprintf("add %v", a.Value) }
func (r Remove[V]) String() string   { return fmt.Sprintf("remove %v", r.Value) }
func (c Contains[V]) String() string { return fmt.Sprintf("contains %v", c.Value) }
