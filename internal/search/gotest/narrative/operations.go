package narrative

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// Points returns the points of a run with overlay.Run.Describe set, in the order in which their operations took place.
// Each overlay.Taken describes one point that a goroutine has passed, whether or not it was delayed there. They share
// their stacks, which must not be changed.
func Points(r overlay.Result) []overlay.Taken {
	operations, stacks := operationsOf(r)
	var points []overlay.Taken
	for _, o := range operations {
		if o.Action == shm.Performs {
			point := stacks[o.Stack]
			point.Goroutine, point.Point = o.Goroutine, o.Point
			points = append(points, point)
		}
	}
	return points
}

// PointsBeforeFailure is like Points, but ends before the first failed check of the test.
func PointsBeforeFailure(r overlay.Result) []overlay.Taken {
	points := Points(r)
	if at := slices.IndexFunc(points, func(p overlay.Taken) bool { return failsCheck(p.Stack) }); at >= 0 {
		return points[:at]
	}
	return points
}

// FailingGoroutines returns the goroutines that have failed a check, in the order of their failures. The run must have
// logged its operations.
func FailingGoroutines(r overlay.Result) (goroutines []uint32) {
	for _, point := range Points(r) {
		if !slices.Contains(goroutines, point.Goroutine) && failsCheck(point.Stack) {
			goroutines = append(goroutines, point.Goroutine)
		}
	}
	return goroutines
}

// failsCheck reports whether a stack belongs to a check that fails.
func failsCheck(stack []overlay.Frame) bool {
	return slices.ContainsFunc(stack, func(f overlay.Frame) bool { return f.Function == "testing.(*common).Fail" })
}

// pointID identifies a point in all runs of a test.
type pointID struct{ goroutine, number uint32 }

// operationsOf returns the log of a run's operations, and their stacks. A run with nodes has no such log, so the log is
// derived from its events. Events do not say which lock or channel an operation uses, and a delayed operation is
// assumed to take place just before the next operation of its goroutine.
func operationsOf(r overlay.Result) ([]shm.Operation, map[uint32]overlay.Taken) {
	if len(r.Operations) > 0 {
		return r.Operations, r.Stacks
	}
	delayed := map[pointID]bool{}
	for _, d := range r.Delays {
		delayed[pointID{d.Goroutine, d.Point}] = true
	}
	var operations, pending []shm.Operation
	stacks := map[uint32]overlay.Taken{}
	for i, e := range r.Events {
		o := shm.Operation{Goroutine: e.Goroutine, Point: e.Point, Stack: uint32(i + 1)}
		stacks[o.Stack] = e
		if at := slices.IndexFunc(pending, func(p shm.Operation) bool { return p.Goroutine == o.Goroutine }); at >= 0 {
			operations = append(operations, pending[at])
			pending = slices.Delete(pending, at, at+1)
		}
		if delayed[pointID{e.Goroutine, e.Point}] {
			pending = append(pending, o)
			o.Action = shm.IsDelayed
		}
		operations = append(operations, o)
	}
	return append(operations, pending...), stacks
}

// passOf returns how often goroutines have performed the same operation at the same line before they reach this point.
func (t narrator) passOf(r overlay.Result, point overlay.Taken) int {
	_, at := t.Package.Site(point.Stack)
	return passesAt(r, point, at)
}

// passesAt is like passOf, but counts the operations at a given line of the point's stack.
func passesAt(r overlay.Result, point overlay.Taken, at overlay.Frame) int {
	operations, stacks := operationsOf(r)
	depth, passes := len(upTo(point.Stack, at)), 0
	for _, o := range operations {
		if o.Goroutine == point.Goroutine && o.Point >= point.Point {
			break
		}
		stack := stacks[o.Stack].Stack
		if o.Action == shm.Performs && len(stack) >= depth && slices.Equal(stack[:depth], point.Stack[:depth]) {
			passes++
		}
	}
	return passes
}
