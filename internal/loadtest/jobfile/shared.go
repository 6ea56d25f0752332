package jobfile

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/base/yamlfile"
)

// planKeys are the keys that describe the load of a workflow. At the top of a job file they describe a load that is
// divided, by weight, among the workflows that have no load of their own.
var planKeys = []string{"rate", "duration", "stages", "users", "pause", "iterations", "arrivals"}

// sharedKeys returns planKeys as top-level keys of a job.
func sharedKeys() (keys []key[Job]) {
	for _, k := range workflowKeys {
		if !slices.Contains(planKeys, k.name) {
			continue
		}
		shared := key[Job]{
			name: k.name, dest: func(j *Job) any { return k.dest(&j.shared) }, example: k.example, bounds: k.bounds,
			ifAbsent: "each workflow has its own", text: "as in a workflow, with the rate or users above",
		}
		switch k.name {
		case "rate", "stages", "users":
			shared.text = "shared by the workflows that have none, by their weight"
		}
		keys = append(keys, shared)
	}
	return keys
}

// hasShared reports whether the job has a load that workflows share. It looks at the YAML, because the keys of that
// load may follow the workflows in the file, and so may not have been read yet.
func (r *reader) hasShared() bool {
	pairs, _ := r.nodes[""].Pairs() // an error was already reported when the file was read
	return slices.ContainsFunc(pairs, func(p yamlfile.Pair) bool {
		return slices.Contains([]string{"rate", "stages", "users"}, p.Key) && !p.Value.Empty()
	})
}

// checkLoad checks the load of workflow i, whose path in the file is at. If the workflow has no load and the job has a
// shared load, it notes the workflow as sharing that load.
func (r *reader) checkLoad(i int, at string, n yamlfile.Node, w *workflow) error {
	hasOwn := slices.ContainsFunc(planKeys, func(name string) bool { return r.has(join(at, name)) })
	if !hasOwn && r.hasShared() {
		r.sharing, r.weights = append(r.sharing, i), append(r.weights, w.weight)
		return nil
	}
	if !hasOwn && r.loadless { // journeys of `windtunnel races` need no load
		w.Plan.Rate, w.Plan.Duration = load.Rate{Count: 1, Per: time.Second}, time.Second
		return nil
	}
	if path := join(at, "weight"); r.has(path) {
		return r.nodes[path].Errorf(path, "a weight divides the rate or users at the top of the file: write them "+
			"there, and not in this workflow")
	}
	return r.checkPlan(at, n, w)
}

// share divides the job's load among the workflows that have no load of their own.
func (r *reader) share(job *Job) error {
	first := slices.IndexFunc(planKeys, r.has)
	if first < 0 {
		return nil
	}
	root, name := r.nodes[""], planKeys[first]
	if err := r.checkPlan("", root, &job.shared); err != nil {
		return err
	}
	var field *load.FieldError
	if errors.As(job.shared.Plan.Validate(), &field) {
		key, _, _ := strings.Cut(field.Field, ".")
		return r.locate(&jobspec.Error{Field: key, Text: field.Value + ": must be " + field.Want})
	}
	if len(r.sharing) == 0 {
		return r.nodes[name].Errorf(name, "no workflow uses it: each has a load of its own. Remove one of them")
	}
	plans, err := job.shared.Plan.Mix(r.weights)
	if errors.As(err, &field) {
		return r.nodes["workflows"].Errorf("workflows", "%s %s: must be %s", field.Field, field.Value, field.Want)
	}
	if err != nil {
		return err
	}
	leader := job.Spec.Workflows[r.sharing[0]]
	for n, i := range r.sharing {
		w := &job.Spec.Workflows[i]
		if !slices.Equal(w.After, leader.After) {
			return r.locate(&jobspec.Error{
				Field: workflowAt(i) + ".after",
				Text:  "must be the same as of " + leader.Name + ": they share one load, so they start together",
			})
		}
		w.Plan = plans[n]
	}
	return nil
}
