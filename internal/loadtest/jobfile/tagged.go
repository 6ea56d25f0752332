package jobfile

import (
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/core/load"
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
