package outcome

import (
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// changesOf converts changes of a running job's load, such as a new rate or a pause, to the format of results. It
// merges the changes that one user command has made to several workflows at the same moment.
func changesOf(all []protocol.WorkflowChange) (out []results.Change) {
	for i, c := range all {
		if i > 0 && all[i-1].Key == c.Key && all[i-1].Change == c.Change {
			last := &out[len(out)-1]
			last.Workflows = append(last.Workflows, c.Workflow)
			continue
		}
		change := results.Change{
			Workflows: []string{c.Workflow}, AtMS: ms(c.Change.At), Action: c.Change.Action.String(),
		}
		if c.Change.Action == load.SetRate {
			change.Rate = c.Change.Rate.String()
		}
		out = append(out, change)
	}
	return out
}

// ChangeLines describes changes: "browse, search: 200/s from 12.3s".
func ChangeLines(all []protocol.WorkflowChange) []string { return changeLines(changesOf(all)) }

func changeLines(all []results.Change) (lines []string) {
	for _, c := range all {
		lines = append(lines, results.OneLine(strings.Join(c.Workflows, ", ")+": "+c.String()))
	}
	return lines
}

// Paused reports whether a job is running, and all of its running workflows are paused.
func Paused(s protocol.JobStatus) bool {
	paused := false
	for _, w := range s.Workflows {
		if w.State != protocol.WorkflowRunning {
			continue
		}
		paused = (load.Plan{Changes: protocol.ChangesOf(s.Changes, w.Name)}).Paused()
		if !paused {
			return false
		}
	}
	return paused && s.State == protocol.JobRunning
}

// changedPlan returns the descriptions of the workflows' load with their changes, so that nobody mistakes a changed run
// for a run of the original plan.
func (e *Ending) changedPlan() []results.Plan {
	plans := slices.Clone(e.Plan)
	for i := range plans {
		p := &plans[i]
		changes := slices.DeleteFunc(changesOf(e.Status.Changes), func(c results.Change) bool {
			return !slices.Contains(c.Workflows, p.Workflow)
		})
		for _, c := range changes[:min(len(changes), maxStagesShown)] {
			p.Load += "; " + c.String()
		}
		if more := len(changes) - maxStagesShown; more > 0 {
			p.Load += fmt.Sprintf("; and %d more changes", more)
		}
		// A closed plan has a number of users instead of a rate, so its arrivals are not planned.
		if all, known := plannedOf(e.Result, p.Workflow); known && len(changes) > 0 && !p.Closed {
			p.Planned = all
		}
	}
	return plans
}
