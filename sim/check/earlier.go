package check

import (
	"slices"

	"github.com/windtunnel/windtunnel/sim/trace"
)

// Earlier is the error of an invariant that notices a violation only later, such as an invariant that compares the
// whole run with a model in End. The run's failure has the step, time and node of the violation, and reports show what
// led to that instead of the end of the run. It may be wrapped.
type Earlier struct {
	Stamp trace.Stamp // when the violation happened; the step is counted in the run's newest World
	Node  string      // optional
	Err   error
	// Causes are what led to the violation, in the invariant's words. Each needs Step, At, Lane and Text. They become
	// log lines of the trace, which reports show first.
	Causes []trace.Event
}

// Error returns the text of Err.
func (e *Earlier) Error() string { return e.Err.Error() }

// Unwrap returns Err.
func (e *Earlier) Unwrap() error { return e.Err }

// annotate adds the causes to the trace of a World, and moves the event of the failure to the end of the violation's
// step. That event loses its ID, which would be out of order there.
func (e *Earlier) annotate(events []trace.Event) []trace.Event {
	if !slices.ContainsFunc(events, isFailure) {
		return events
	}
	causes, f := slices.Clone(e.Causes), e.Stamp
	for i := range causes {
		causes[i].ID, causes[i].Kind, causes[i].Relevant = 0, trace.Log, true
	}
	events = merge(events, causes)
	from := slices.IndexFunc(events, isFailure)
	to := slices.IndexFunc(events, func(e trace.Event) bool { return e.Step > f.Step })
	if to < 1 || from < to {
		return events
	}
	moved := events[from]
	moved.ID, moved.Step, moved.At, moved.Cause = 0, f.Step, f.At, 0
	for i := to - 1; i >= 0 && events[i].Step == f.Step; i-- {
		if events[i].ID != 0 {
			moved.Cause = events[i].ID // The loop ends at the step's first event, from which the others follow.
		}
	}
	return slices.Concat(events[:to], []trace.Event{moved}, events[to:from], events[from+1:])
}

func isFailure(e trace.Event) bool { return e.Kind == trace.Fail }
