package jobfile

import (
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// WorkflowTags are the tags of a workflow, and those that its steps add or replace.
type WorkflowTags struct {
	Workflow string
	Tags     map[string]string
	Steps    map[string]map[string]string
}

// Tagged is what has the tag of a condition in one workflow: some of its steps, or all but some.
type Tagged struct {
	Workflow string
	AllBut   bool
	Steps    []string
}

// FindTagged finds what has the tag of a resolved condition, if it is about one.
func (c *Condition) FindTagged(workflows []WorkflowTags) error {
	tag := c.Of.Tag
	c.Tagged = nil
	if tag == (load.Tag{}) {
		return nil
	}
	for _, w := range workflows {
		part := Tagged{Workflow: w.Workflow, AllBut: w.Tags[tag.Name] == tag.Value}
		for step, tags := range w.Steps {
			if value, has := tags[tag.Name]; has && (value == tag.Value) != part.AllBut {
				part.Steps = append(part.Steps, step)
			}
		}
		slices.Sort(part.Steps)
		if (c.Of.Workflow == "" || c.Of.Workflow == w.Workflow) &&
			(part.AllBut || len(part.Steps) > 0) {
			c.Tagged = append(c.Tagged, part)
		}
	}
	if len(c.Tagged) == 0 {
		return fmt.Errorf("{%s}: no workflow or step has the tag %s: %s", c.part, tag.Name, tag.Value)
	}
	return nil
}

// checkCounted returns an error if a condition needs the figures of a step that is not counted separately.
func (j *Job) checkCounted(c *Condition) error {
	for i := range j.Spec.Workflows {
		w := &j.Spec.Workflows[i]
		if w.Target.Iteration == nil || c.Of.Workflow != "" && c.Of.Workflow != w.Name {
			continue
		}
		for n := stats.MaxSteps; n < len(w.Target.Iteration.Steps); n++ {
			step := w.Target.Iteration.Steps[n].Name
			needsIt := func(t Tagged) bool { return t.Workflow == w.Name && slices.Contains(t.Steps, step) }
			if step == c.Of.Step || slices.ContainsFunc(c.Tagged, needsIt) {
				return fmt.Errorf("{%s}: %q is step %d of workflow %q, and only the first %d are counted separately: "+
					"name the whole workflow, or split it", c.part, step, n+1, w.Name, stats.MaxSteps)
			}
		}
	}
	return nil
}

// tags returns those of all workflows.
func (j *Job) tags() (all []WorkflowTags) {
	byName := func(tags []load.Tag) map[string]string {
		out := map[string]string{}
		for _, tag := range tags {
			out[tag.Name] = tag.Value
		}
		return out
	}
	for i := range j.Spec.Workflows {
		w := &j.Spec.Workflows[i]
		tags := WorkflowTags{w.Name, byName(w.Tags), map[string]map[string]string{}}
		if w.Target.Iteration != nil {
			for _, s := range w.Target.Iteration.Steps {
				tags.Steps[s.Name] = byName(s.Tags)
			}
		}
		all = append(all, tags)
	}
	return all
}
