package jobfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// MaxJourneySteps is the maximum number of steps in a workflow that ReadJourneys reads, for `windtunnel races`. Such a
// workflow is never sent to a worker, so the size limits of messages do not apply.
const MaxJourneySteps = 1000

// validateJourneys is like jobspec.Validate, but accepts workflows that exceed a worker's limits on steps or on
// provided values (values extracted from responses). It validates such a workflow one step at a time.
func validateJourneys(spec *protocol.JobSpec) error {
	short := *spec
	short.Workflows = slices.Clone(spec.Workflows)
	var long []int
	for i, w := range spec.Workflows {
		if steps := w.Target.Iteration; steps == nil || len(steps.Steps) == 0 ||
			len(steps.Steps) <= load.MaxSteps && len(w.Target.Provide) <= load.MaxProvides {
			continue
		}
		long, short.Workflows[i].Target.Iteration = append(long, i), onlyStep(w.Target.Iteration, 0)
		isAwaited := slices.ContainsFunc(spec.Workflows, func(other protocol.WorkflowSpec) bool {
			return slices.Contains(other.After, w.Name)
		})
		if !isAwaited {
			short.Workflows[i].Target.Provide = nil
		}
	}
	if err := jobspec.Validate(&short); err != nil {
		return err
	}
	for _, i := range long {
		if err := validateSteps(short, i, spec.Workflows[i].Target.Iteration); err != nil {
			return err
		}
	}
	return nil
}

// validateSteps validates each step separately, as the only step of a workflow in an otherwise valid job.
func validateSteps(spec protocol.JobSpec, workflow int, all *load.Iteration) error {
	spec.Workflows = slices.Clone(spec.Workflows)
	at := func(step int) string { return fmt.Sprintf("%s.steps[%d]", workflowAt(workflow), step) }
	for n, step := range all.Steps {
		if slices.ContainsFunc(all.Steps[:n], func(other load.Step) bool { return other.Name == step.Name }) {
			text := fmt.Sprintf("%q: another step has that name", step.Name)
			return &jobspec.Error{Field: at(n) + ".name", Text: text}
		}
		one := onlyStep(all, n)
		spec.Workflows[workflow].Target.Iteration = one
		if err := jobspec.Validate(&spec); err != nil {
			if wrong, ok := errors.AsType[*jobspec.Error](err); ok {
				wrong.Field = strings.Replace(wrong.Field, at(len(one.Steps)-1), at(n), 1)
			}
			return err
		}
	}
	return nil
}

// onlyStep returns an iteration for validating step n alone. Of the earlier steps, it keeps only the values that they
// provide.
func onlyStep(all *load.Iteration, n int) *load.Iteration {
	one, step := *all, all.Steps[n]
	// Validate it as an ordinary step, not as a step that each user runs once (Once) or at intervals (Every).
	one.Steps, step.Once, step.Every = nil, false, 0
	for _, name := range step.Target.IterationPlaceholders() {
		provider := slices.IndexFunc(all.Steps[:n], func(s load.Step) bool {
			return (&load.Iteration{Steps: []load.Step{s}}).ProvidedBefore(1, name)
		})
		if provider >= 0 && !one.ProvidedBefore(len(one.Steps), name) {
			s := all.Steps[provider]
			s.Target = load.Target{
				Method: "GET", URL: "http://localhost/", Timeout: s.Target.Timeout, Provide: s.Target.Provide,
			}
			one.Steps = append(one.Steps, s)
		}
	}
	one.Steps = append(one.Steps, step)
	return &one
}
