package model

import (
	"cmp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// This file derives facts from a job's specification, as docs/reference/job-file.md describes it. The product has
// functions that compute the same facts, but the reference model must not call them: it would share their mistakes.

// highestPriority is the highest priority that a job may have.
const highestPriority = 9

// isValid reports whether a gate must accept a job, as far as its specification decides that. It has the rules about
// the structure and the times of a job. The bounds of single values are left to the tests of package jobspec.
func isValid(spec *protocol.JobSpec) bool {
	var names []string
	for i := range spec.Workflows {
		w := &spec.Workflows[i]
		if w.Cores == 0 || len(w.Plan.Changes) > 0 || slices.Contains(names, w.Name) {
			return false
		}
		names = append(names, w.Name)
	}
	ends, canStart := plannedEnds(spec)
	if len(names) == 0 || !canStart || spec.Priority > highestPriority {
		return false
	}
	return spec.Deadline == 0 || slices.Max(ExtendedDeadlines(spec, spec.Deadline)) > slices.Max(ends)
}

// plannedEnds returns when each workflow ends if all keep to their plans. canStart is false if a workflow waits for
// itself, or for a workflow that does not exist.
func plannedEnds(spec *protocol.JobSpec) (ends []time.Duration, canStart bool) {
	byName := map[string]time.Duration{}
	for range spec.Workflows { // Each round finds the end of at least one more workflow.
		for i := range spec.Workflows {
			w, start := &spec.Workflows[i], time.Duration(0)
			for _, name := range w.After {
				start = max(start, cmp.Or(byName[name], never))
			}
			if start != never {
				byName[w.Name] = start + w.Plan.Duration
			}
		}
	}
	for i := range spec.Workflows {
		ends = append(ends, byName[spec.Workflows[i].Name])
	}
	return ends, !slices.Contains(ends, 0)
}

// loadDuration returns how long the longest chain of workflows takes.
func loadDuration(spec *protocol.JobSpec) time.Duration {
	ends, _ := plannedEnds(spec)
	return slices.Max(append(ends, 0))
}

// coresAtOnce returns the highest number of unshared cores that a job needs at one time in each datacenter. Workflows
// with one core do not count, because they share a core.
func coresAtOnce(spec *protocol.JobSpec) (highest uint32) {
	ends, _ := plannedEnds(spec)
	for _, end := range ends {
		cores := uint32(0)
		for i := range spec.Workflows {
			if w := &spec.Workflows[i]; w.Cores > 1 && ends[i]-w.Plan.Duration < end && end <= ends[i] {
				cores += w.Cores
			}
		}
		highest = max(highest, cores)
	}
	return highest
}

// ExtendedDeadlines returns a job's deadline after each number of extensions, from none to all that it may have.
func ExtendedDeadlines(spec *protocol.JobSpec, first time.Duration) []time.Duration {
	all, by := []time.Duration{first}, cmp.Or(spec.Extension, 30*time.Second)
	for n := range spec.Extensions {
		all = append(all, all[n]+max(by>>n, time.Second))
	}
	return all
}

// stepsOf returns the steps of a target's iterations, if it has any.
func stepsOf(t *load.Target) []load.Step {
	if t.Iteration == nil {
		return nil
	}
	return t.Iteration.Steps
}

// requestsOf returns the requests that one arrival sends.
func requestsOf(t *load.Target) (all []*load.Target) {
	for i := range stepsOf(t) {
		all = append(all, &t.Iteration.Steps[i].Target)
	}
	if all == nil {
		return []*load.Target{t}
	}
	return all
}

func hasSteps(w protocol.WorkflowSpec) bool { return len(stepsOf(&w.Target)) > 0 }

// plannedRequests returns how many requests a workflow sends in a number of arrivals, if all succeed.
func plannedRequests(w *protocol.WorkflowSpec, arrivals uint64) (n uint64) {
	if !hasSteps(*w) {
		return arrivals
	}
	for _, step := range stepsOf(&w.Target) {
		if step.Once && w.Plan.Closed { // in a closed model, each user takes such a step only once
			n += usersOf(&w.Plan)
		} else {
			n += arrivals
		}
	}
	return n
}

// usersOf returns the highest number of users of a closed-model plan that has not been split into shards.
func usersOf(p *load.Plan) (users uint64) {
	for _, s := range p.Stages {
		users = max(users, s.From, s.To)
	}
	return users
}

// weightOf returns the part of a common rate that a workflow has, from 0 to 1.
func weightOf(p *load.Plan) float64 {
	weight := 1.0
	for _, s := range p.Shares {
		weight = float64(float64(s.Width) / float64(s.Of) * weight) // a share is the fraction Width/Of
	}
	return weight
}

// changesOf returns the changes of one workflow's load that were made while the job ran.
func changesOf(all []protocol.WorkflowChange, workflow string) (changes []load.Change) {
	for _, c := range all {
		if c.Workflow == workflow {
			changes = append(changes, c.Change)
		}
	}
	return changes
}
