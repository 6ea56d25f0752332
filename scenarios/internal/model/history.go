package model

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// maxCauses is how many events of a job's history a failure shows.
const maxCauses = 16

// explain adds the job's name to err, which may be nil. If err is a check.Earlier, a violation that was noticed only
// later, explain also attaches the last events of the job's history up to the violation.
func (j *job) explain(err error) error {
	if earlier, is := errors.AsType[*check.Earlier](err); is {
		causes := slices.DeleteFunc(j.history(earlier.Node), func(e trace.Event) bool {
			return e.Step == 0 || e.Step > earlier.Stamp.Step
		})
		slices.SortStableFunc(causes, func(a, b trace.Event) int { return cmp.Compare(a.Step, b.Step) })
		earlier.Causes = causes[max(0, len(causes)-maxCauses):]
	}
	return wrap("job "+j.id+" ("+j.spec.Name+")", err)
}

// history returns what clients have requested of a job and were told, and the job's attempts. If the given node has run
// some of the attempts, the attempts of other workers are left out.
func (j *job) history(node string) (all []trace.Event) {
	add := func(e event, format string, args ...any) {
		all = append(all, trace.Event{Step: e.Step, At: e.At, Lane: e.node, Text: fmt.Sprintf(format, args...)})
	}
	add(j.submitted.endEvent, "has submitted job %s for the datacenters %v", j.id, j.spec.Datacenters)
	for _, c := range j.changes {
		for _, made := range c.response.Workflows {
			add(c.endEvent, "has changed workflow %s: %s", made.Workflow, describeChange(made.Change))
		}
	}
	for _, c := range j.cancels {
		add(c.endEvent, "has requested a cancel%s", withError(c.err))
	}
	isWorker := slices.ContainsFunc(j.attempts, func(a *attempt) bool { return a.node == node })
	for _, a := range j.attempts {
		if isWorker && a.node != node {
			continue
		}
		add(a.beginEvent, "begins to run %v", a.Stream)
		add(a.endEvent, "has run %v: %d arrivals%s", a.Stream, a.tally.Counts.Planned(), withError(a.err))
	}
	if end := j.finalStatus(); end.value != nil {
		add(end.arrivedIn, "is told that the job is %v", end.value.State)
	}
	return all
}

func describeChange(c load.Change) string {
	what := c.Action.String()
	if c.Action == load.SetRate {
		what += " " + c.Rate.String()
	}
	return fmt.Sprintf("%s after %v of its plan", what, c.At)
}

func withError(err error) string {
	if err == nil {
		return ""
	}
	return ", with the error: " + err.Error()
}
