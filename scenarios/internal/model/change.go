package model

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/internal/corelib/gateconfig"
)

// confirmedChanges returns the changes of a job (a new rate, a pause or a resume) that the gate had confirmed before a
// time, in the order in which they take effect.
func (j *job) confirmedChanges(before time.Duration) (all []protocol.WorkflowChange) {
	for _, c := range j.changes {
		if c.err == nil && c.ended < before {
			all = append(all, c.response.Workflows...)
		}
	}
	slices.SortStableFunc(all, func(a, b protocol.WorkflowChange) int {
		// Changes that take effect at the same time are ordered as in the gate's final status.
		stated := cmp.Or(j.finalStatus().value, &protocol.JobStatus{}).Changes
		return cmp.Or(cmp.Compare(a.Change.At, b.Change.At), slices.Index(stated, a)-slices.Index(stated, b))
	})
	return all
}

// mayBeLate reports whether nodes were delayed so much that a worker may have learned of a change after it was due.
func (j *job) mayBeLate() bool {
	return slices.ContainsFunc(j.changes, func(c *change) bool {
		return j.faults.netElapsed(c.began, c.began+j.gate.Heartbeat) < maxLag
	})
}

// checkChanges requires that a job has every change that was confirmed, once, and none that nobody requested.
func (j *job) checkChanges() error {
	for _, c := range j.changes {
		if err := j.checkChange(c); err != nil {
			return wrap(fmt.Sprintf("the change %+v by %s at +%v", c.request, c.by.name, c.began),
				c.endEvent.blame(err))
		}
	}
	end := j.finalStatus().value
	if end == nil {
		return nil
	}
	for _, c := range j.confirmedChanges(never) {
		if !slices.Contains(end.Changes, c) {
			return fmt.Errorf("the gate has confirmed %+v, and states %+v", c, end.Changes)
		}
	}
	for i, made := range end.Changes {
		requested := slices.ContainsFunc(j.changes, func(c *change) bool {
			refused := errors.Is(c.err, rpc.Invalid) || errors.Is(c.err, rpc.NotPermitted) ||
				errors.Is(c.err, rpc.Conflict)
			return c.asks(made) && !(refused && j.faults.isFaultFree())
		})
		twice := slices.ContainsFunc(end.Changes[:i], func(other protocol.WorkflowChange) bool {
			return other.Key == made.Key && other.Workflow == made.Workflow
		})
		if twice || !requested || len(changesOf(end.Changes, made.Workflow)) > len(j.changes) {
			return fmt.Errorf("%+v was made twice, or without a request", made)
		}
	}
	return nil
}

// asks reports whether the change that was made may be the result of the request c.
func (c *change) asks(made protocol.WorkflowChange) bool {
	return made.Change.Action == c.request.Action && made.Change.Rate == c.request.Rate &&
		cmp.Or(c.request.Key, made.Key) == made.Key
}

// targets returns the workflows that a request is about: the named workflow and the workflows that share its rate, or
// all workflows if the request names none.
func (j *job) targets(request *protocol.Change) (all []*protocol.WorkflowSpec) {
	shares := func(w *protocol.WorkflowSpec) bool { return w != nil && len(w.Plan.Shares) > 0 }
	for i := range j.spec.Workflows {
		w := &j.spec.Workflows[i]
		if cmp.Or(request.Workflow, w.Name) == w.Name || shares(w) && shares(j.workflow(request.Workflow)) {
			all = append(all, w)
		}
	}
	return all
}

// checkChange checks the gate's response to one request: the workflows that it changes, when the change takes effect,
// and that the new rate is within the team's budget.
func (j *job) checkChange(c *change) error {
	if c.err != nil {
		return j.checkRefusedChange(c)
	}
	targets, before := j.targets(&c.request), j.confirmedChanges(c.began)
	for _, made := range c.response.Workflows {
		if !c.asks(made) || !slices.Contains(targets, j.workflow(made.Workflow)) {
			return fmt.Errorf("it is confirmed as %+v", made)
		}
		if origin, _ := timeSpanOf(j.attemptsOf(made.Workflow, "")); j.faults.isFaultFree() && origin != never {
			at := origin + made.Change.At - j.gate.Heartbeat // a change takes effect a heartbeat after it is made
			if at < c.began || at > c.ended &&
				j.faults.netElapsed(j.faults.before(origin, maxLag), origin) < at-c.ended-maxLag {
				return fmt.Errorf("it takes effect after %v of a plan that began at +%v: "+
					"so it was made at +%v, must be +%v to +%v", made.Change.At, origin, at, c.began, c.ended)
			}
		}
	}
	for _, w := range targets {
		made := changesOf(c.response.Workflows, w.Name)
		if j.isSteady(w, c) && (len(made) > 0) != j.applies(c, w, before) {
			return fmt.Errorf("workflow %s has the changes %v, and gets %v", w.Name,
				changesOf(before, w.Name), made)
		}
	}
	// The budget is not checked if the rate does not rise, or if the job's submitter has moved to another team.
	rate := highestRate(&j.spec, slices.Concat(before, c.response.Workflows))
	if rate <= highestRate(&j.spec, j.otherChanges(c))+rounding || j.submitted.changedTeam {
		return nil
	}
	return j.model.checkBudget(&c.call, &j.submitted.rights, j, rate, 0)
}

// otherChanges returns the changes that the job's other requests may have made before the given request ended.
func (j *job) otherChanges(than *change) (all []protocol.WorkflowChange) {
	for _, c := range j.changes {
		if c != than && c.began <= than.ended && c.err != nil && !errors.Is(c.err, rpc.NotPermitted) {
			all = append(all, j.requested(c)...)
		} else if c != than && c.began <= than.ended {
			all = append(all, c.response.Workflows...)
		}
	}
	return all
}

// requested returns the changes that a request makes if it applies to every workflow that it targets.
func (j *job) requested(c *change) (all []protocol.WorkflowChange) {
	for _, w := range j.targets(&c.request) {
		all = append(all, protocol.WorkflowChange{
			Workflow: w.Name, Change: load.Change{Action: c.request.Action, Rate: c.request.Rate},
		})
	}
	return all
}

// applies reports whether a request changes a workflow, given the earlier changes. A new rate always does, a pause only
// if the workflow runs, and a resume only if it is paused.
func (j *job) applies(c *change, w *protocol.WorkflowSpec, before []protocol.WorkflowChange) bool {
	paused, _ := j.isPaused(c.began) // A workflow that starts in a paused job begins paused, and no response says so.
	if changes := changesOf(before, w.Name); len(changes) > 0 {
		paused = changes[len(changes)-1].Action == load.Pause
	}
	return c.request.Action == load.SetRate || paused == (c.request.Action == load.Resume)
}

// isPaused reports whether the job as a whole is paused, by the requests that were confirmed before a time. sure is
// false if that depends on the order of concurrent requests.
func (j *job) isPaused(before time.Duration) (paused, sure bool) {
	var pause, other call // the latest start and the latest end of the pauses, and of the other requests
	for _, c := range j.changes {
		if c.err != nil || c.ended >= before || c.request.Workflow != "" {
			continue
		}
		last := &other
		if c.request.Action == load.Pause {
			last = &pause
		}
		last.began, last.ended = max(last.began, c.began), max(last.ended, c.ended)
	}
	paused = pause.began > other.ended
	return paused, paused || pause.ended == 0 || other.began > pause.ended
}

// isSteady reports whether a workflow certainly ran on all of its workers during a request and until that took effect,
// and no other request was under way.
func (j *job) isSteady(w *protocol.WorkflowSpec, c *change) bool {
	attempts := j.attemptsOf(w.Name, "")
	_, sure := j.isPaused(c.began)
	return j.faults.isUndisturbed(&c.call) && len(attempts) > 0 && j.cancelledBefore(c.ended) == nil &&
		(sure || len(changesOf(j.confirmedChanges(c.began), w.Name)) > 0) &&
		!slices.ContainsFunc(j.changes, func(other *change) bool {
			unknown := other.err != nil && !j.faults.isUndisturbed(&other.call)
			return other != c && other.began <= c.ended && (other.ended >= c.began || unknown)
		}) &&
		!slices.ContainsFunc(attempts, func(a *attempt) bool {
			from := j.faults.before(a.began, maxLag)
			elapsed := c.ended - from + j.gate.Heartbeat
			plan := a.Plan
			plan.Changes = changesOf(j.confirmedChanges(c.began), w.Name)
			return a.began >= c.began || a.ended < from+elapsed || elapsed >= plan.Duration || !plan.HasRest(elapsed) ||
				hangs(a)
		})
}

// checkRefusedChange requires a reason for a refusal.
func (j *job) checkRefusedChange(c *change) error {
	targets, before := j.targets(&c.request), j.confirmedChanges(c.began)
	if !j.faults.isUndisturbed(&c.call) || c.changedTeam || j.submitted.changedTeam ||
		!j.model.mayUse(&c.call, j, gateconfig.ShareCancel) {
		return nil
	}
	if errors.Is(c.err, rpc.NotPermitted) {
		rate := highestRate(&j.spec, slices.Concat(j.otherChanges(c), j.requested(c)))
		if !j.model.mayExceed(&c.call, &j.submitted.rights, j, rate, 0) {
			return fmt.Errorf("it is within its budget, and is refused: %w", c.err)
		}
		return nil
	}
	for _, w := range targets {
		limited := w.Plan.Closed || w.Target.Iteration != nil && w.Target.Iteration.Rows.Once
		if !j.isSteady(w, c) || !j.applies(c, w, before) || limited && c.request.Action != load.Pause ||
			c.request.Action == load.SetRate && c.request.Workflow == "" && len(targets) > 1 {
			return nil
		}
	}
	if len(targets) == 0 {
		return nil
	}
	return fmt.Errorf("nothing speaks against it, and it is refused: %w", c.err)
}
