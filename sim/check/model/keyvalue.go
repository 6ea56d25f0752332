package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/windtunnel/windtunnel/internal/simlib/linear"
)

// KeyValue is a store of values by key, which starts empty. Each key is checked separately.
//
//	Get{Key}         returns a Maybe[V]
//	Put[V]{...}      returns nothing
//	Delete{Key}      returns nothing
//	PutIf[V]{...}    returns a bool: whether the value was Old, and is now New
//
// A history of any length is judged if it has only Get and Put, and the values of each key differ.
func KeyValue[V comparable]() porcupine.Model {
	m := newModel(None[V](), func(value Maybe[V], input, output any) (Maybe[V], bool) {
		switch in := input.(type) {
		case Get:
			return value, matches(output, value)
		case Put[V]:
			return Some(in.Value), noOutput(output)
		case Delete:
			return None[V](), noOutput(output)
		case PutIf[V]:
			if value != in.Old {
				return value, matches(output, false)
			}
			return Some(in.New), matches(output, true)
		}
		return value, false
	})
	m.Partition = partition(func(input any) any {
		if in, ok := input.(interface{ key() string }); ok {
			return in.key()
		}
		return nil
	})
	return asRegister[Maybe[V]](m, func(input, output any) linear.Access {
		switch in := input.(type) {
		case Get:
			return reads(output)
		case Put[V]:
			return writes(Some(in.Value), output)
		case Delete:
			return writes(None[V](), output)
		}
		return linear.Access{}
	})
}

// Get reads the value of a key.
type Get struct{ Key string }

// Put sets the value of a key.
type Put[V comparable] struct {
	Key   string
	Value V
}

// Delete removes the value of a key, if there is one.
type Delete struct{ Key string }

// PutIf sets the value of a key to New if it is Old; None stands for a key without a value.
type PutIf[V comparable] struct {
	Key string
	Old Maybe[V]
	New V
}

func (g Get) key() string      { return g.Key }
func (p Put[V]) key() string   { return p.Key }
func (d Delete) key() string   { return d.Key }
func (p PutIf[V]) key() string { return p.Key }

func (g Get) String() string      { return "get " + g.Key }
func (p Put[V]) String() string   { return fmt.Sprintf("put %s=%v", p.Key, p.Value) }
func (d Delete) String() string   { return "delete " + d.Key }
func (p PutIf[V]) String() string { return fmt.Sprintf("put %s=%v if %v", p.Key, p.New, p.Old) }
