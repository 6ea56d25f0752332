package model

import (
	"errors"
	"math"

	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// event is where and when the model has recorded something. It is zero if the scenario runs over real TCP, and not in
// the simulator.
type event struct {
	trace.Stamp
	node string
}

// eventNow returns the present step as an event of a node.
func (m *Model) eventNow(node string) event {
	if m.faults.world == nil {
		return event{}
	}
	return event{trace.Stamp{Step: m.faults.world.Step(), At: m.faults.world.Now()}, node}
}

// blame attributes err to this event. It returns err unchanged if err is nil or already names an event.
func (e event) blame(err error) error {
	if err == nil || e.Step == 0 || stepOf(err) != math.MaxUint64 {
		return err
	}
	return &check.Earlier{Stamp: e.Stamp, Node: e.node, Err: err}
}

// stepOf returns the step in which an error shows, or the maximum if only the end of the run shows it.
func stepOf(err error) uint64 {
	if earlier, is := errors.AsType[*check.Earlier](err); is {
		return earlier.Stamp.Step
	}
	return math.MaxUint64
}

// earliest returns the error with the earliest step, or nil. If several errors share that step, it returns the first in
// the list.
func earliest(errs ...error) (first error) {
	for _, err := range errs {
		if err != nil && (first == nil || stepOf(err) < stepOf(first)) {
			first = err
		}
	}
	return first
}
