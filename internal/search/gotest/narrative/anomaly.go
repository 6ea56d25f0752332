package narrative

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// Anomaly has the operations of a workload that contradict each other, and the faults and messages around the earliest
// of these operations. The events are ordered by time.
type Anomaly []trace.Event

// An Anomaly has at most this many of the first messages during its earliest operation, and as many of the last.
const maxAnomalyMessages = 12

// aftermath is how long after a failed operation the events of its server are still included. The server may retry
// after its client has gone.
const aftermath = 10 * time.Millisecond

// withAnomaly returns a copy of a trace with notes added for the involved operations, which must be ordered with the
// earliest first. The events that belong to the Anomaly are marked as relevant.
func withAnomaly(events []trace.Event, involved []records.Operation) []trace.Event {
	if len(involved) == 0 {
		return events
	}
	events = slices.Clone(events)
	first := involved[0]
	if !first.Succeeded {
		first.Ended += aftermath
	}
	var messages []*trace.Event
	for i := range events {
		switch e := &events[i]; {
		case e.At < first.Began || e.At > first.Ended:
		case e.Kind == trace.Fault || e.Kind == trace.Node:
			e.Relevant = true
		case e.Lane == first.Server && (e.Kind == trace.Send || e.Kind == trace.Deliver || e.Kind == trace.Drop):
			messages = append(messages, e)
		}
	}
	slices.SortStableFunc(messages, func(a, b *trace.Event) int { return cmp.Compare(a.At, b.At) })
	for i, e := range messages {
		e.Relevant = i < maxAnomalyMessages || i >= len(messages)-maxAnomalyMessages
	}
	note := func(at time.Duration, lane, text string) {
		events = append(events, trace.Event{At: at, Lane: lane, Kind: trace.Note, Text: text, Relevant: true})
	}
	if more := len(messages) - 2*maxAnomalyMessages; more > 0 {
		note(messages[maxAnomalyMessages].At, first.Server, fmt.Sprintf("... further messages: %d", more))
	}
	for _, op := range involved {
		end := " fails at "
		if op.Succeeded {
			end = " succeeds at "
		}
		note(op.Began, testNode, op.Name+" begins at "+op.Server)
		note(op.Ended, testNode, op.Name+end+op.Server)
	}
	return events
}

func anomalyOf(events []trace.Event, involved []records.Operation) (a Anomaly) {
	for _, e := range withAnomaly(events, involved) {
		if e.Relevant {
			a = append(a, e)
		}
	}
	slices.SortStableFunc(a, func(x, y trace.Event) int { return cmp.Compare(x.At, y.At) })
	return a
}

// Essential returns the anomaly without its events of sending and delivery. Lost messages stay.
func (a Anomaly) Essential() Anomaly {
	return slices.DeleteFunc(slices.Clone(a), func(e trace.Event) bool {
		return e.Kind == trace.Send || e.Kind == trace.Deliver
	})
}

// Print writes the anomaly for a report.
func (a Anomaly) Print(w io.Writer) {
	if len(a) > 0 {
		fmt.Fprintln(w, "the operations involved, with the faults and messages around the earliest:")
	}
	verbs := map[trace.Kind]string{trace.Send: "sends ", trace.Deliver: "receives ", trace.Drop: "loses "}
	for _, e := range a {
		fmt.Fprintf(w, "  %.6fs %s: %s%s\n", e.At.Seconds(), e.Lane, verbs[e.Kind], e.Text)
	}
}
