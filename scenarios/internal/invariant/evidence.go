package invariant

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// evidence keeps the facts about the entries, results and pushes of a run, so that a report can show those that a
// failure is about. It keeps them only in a run whose trace is kept.
type evidence struct {
	world *sim.World // nil over TCP
	facts []exhibit
}

// exhibit is a fact, and the stream or else the job that it is about.
type exhibit struct {
	check.Observation
	job, stream string
	values      string // what the text of the fact leaves out
}

// maxExhibits is how many facts a report shows.
const maxExhibits = 12

func (e *evidence) add(o check.Observation) {
	if e.world == nil || !e.world.Keeping() {
		return
	}
	x := exhibit{Observation: o}
	switch f := o.Event.(type) {
	case fact.Applied:
		x.job, x.stream = f.Stream.Job, f.Stream.String()
		x.values = fmt.Sprintf("(%v), in all (%v)", f.Delta, f.Cumulative)
	case fact.NotApplied:
		x.job, x.stream = f.Stream.Job, f.Stream.String()
	case fact.EntriesDropped:
		x.job, x.stream = f.Stream.Job, f.Stream.String()
	case fact.StreamClosed:
		x.job, x.stream = f.Stream.Job, f.Stream.String()
	case fact.LoadEnded:
		x.job, x.stream, x.values = f.Stream.Job, f.Stream.String(), fmt.Sprintf("(%v)", f.Cumulative)
	case fact.RefusedCounted:
		x.job, x.stream, x.values = f.Stream.Job, f.Stream.String(), fmt.Sprintf("(%v)", f.Cumulative)
	case fact.WindowTaken:
		x.job, x.values = f.Job, fmt.Sprintf("(%v)", f.Counts)
	case fact.ResultIn:
		x.job = f.Job
	case fact.Ended:
		x.job, x.values = f.Job, fmt.Sprintf("(%v), of these in no window (%v)", f.Totals, f.Unwindowed)
	case fact.Pushed:
		x.job, x.values = f.Job, fmt.Sprintf("%d windows, digest %x", f.Windows, f.Digest)
	case fact.PushIn:
		x.job, x.values = f.Job, fmt.Sprintf("from %d, digest %x", f.From, f.Digest)
	default:
		return
	}
	e.facts = append(e.facts, x)
}

// isAboutCounts reports whether entries and pushes explain the failures of an invariant. In a report they replace the
// chain of causes, which explains other failures better.
func isAboutCounts(invariant string) bool {
	return slices.Contains([]string{
		Conservation, Once, SameResult, LateEntries, AggregateOnce, Duplicates, Quantiles, WholeSnapshots,
		ClientOrder,
	}, invariant)
}

// attach adds the last facts about the streams that an error names, or else about its jobs. o is the fact that has
// broken the invariant, if there is one. An error that has causes of its own stays as it is.
func (e *evidence) attach(invariant string, err error, o check.Observation) error {
	if _, hasCauses := errors.AsType[*check.Earlier](err); hasCauses || !isAboutCounts(invariant) {
		return err
	}
	shown := e.named(err, func(x *exhibit) string { return x.stream })
	if len(shown) == 0 {
		shown = e.named(err, func(x *exhibit) string { return x.job })
	}
	if len(shown) == 0 {
		return err
	}
	who := strings.TrimSuffix(o.Node+"/"+o.Task, "/")
	now := trace.Stamp{Step: e.world.Step(), At: e.world.Now()}
	return &check.Earlier{Stamp: now, Node: who, Err: err, Causes: shown}
}

// named returns the last facts whose subject occurs in the text of an error.
func (e *evidence) named(err error, subjectOf func(*exhibit) string) (events []trace.Event) {
	for _, x := range slices.Backward(e.facts) {
		subject := subjectOf(&x)
		if subject != "" && len(events) < maxExhibits && strings.Contains(err.Error(), subject) {
			text := strings.TrimSuffix(string(x.Event.AppendText(nil))+": "+x.values, ": ")
			events = append(events, trace.Event{Step: x.Step, At: x.At, Lane: x.Node, Text: text})
		}
	}
	slices.Reverse(events)
	return events
}
