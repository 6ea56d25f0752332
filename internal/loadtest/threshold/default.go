package threshold

import (
	"cmp"
	"slices"
)

// DefaultErrors is the condition of a job that states no threshold on errors.
const DefaultErrors = "error_rate < 1%"

// WithDefault returns the set with DefaultErrors as its first condition. That condition covers the workflows whose
// errors no stated threshold limits, in any datacenter. If there are no such workflows, the set is unchanged.
func (s Set) WithDefault(workflows []string) Set {
	if s.Stated["failed"] { // the job file sets its own limit on failed requests
		return s
	}
	c := Condition{Name: "error_rate", Bound: "< 1%", Figure: ErrorRate, Operator: "<", Limit: 0.01, Default: true}
	if slices.ContainsFunc(s.Conditions, func(stated Condition) bool { return stated.CountsErrors() }) {
		c.Name, c.Selector = "error_rate{other requests}", "other requests"
		for _, name := range workflows {
			if rest := s.unlimited(name); !rest.IsEmpty() {
				c.Tagged = append(c.Tagged, rest)
			}
		}
		if len(c.Tagged) == 0 {
			return s
		}
	}
	s.Conditions = slices.Concat([]Condition{c}, s.Conditions)
	return s
}

// unlimited returns the steps of a workflow whose errors no condition limits. A Tagged is a selection of a workflow's
// steps: Steps or, with AllBut, all other steps.
func (s Set) unlimited(workflow string) Tagged {
	rest := Tagged{Workflow: workflow, AllBut: true}
	for i := range s.Conditions {
		if c := &s.Conditions[i]; c.CountsErrors() {
			rest = rest.without(c.StepsIn(workflow))
		}
	}
	return rest
}

// StepsIn returns the steps of a workflow that the condition is about.
func (c *Condition) StepsIn(workflow string) Tagged {
	switch i := slices.IndexFunc(c.Tagged, func(t Tagged) bool { return t.Workflow == workflow }); {
	case i >= 0:
		return c.Tagged[i]
	case len(c.Tagged) > 0, cmp.Or(c.Of.Workflow, workflow) != workflow:
		return Tagged{Workflow: workflow}
	case c.Of.Step != "":
		return Tagged{Workflow: workflow, Steps: []string{c.Of.Step}}
	}
	return Tagged{Workflow: workflow, AllBut: true}
}

// Has reports whether a step is selected.
func (t Tagged) Has(step string) bool { return slices.Contains(t.Steps, step) != t.AllBut }

// IsEmpty reports whether no step is selected.
func (t Tagged) IsEmpty() bool { return !t.AllBut && len(t.Steps) == 0 }

// without returns the steps that t selects and o does not.
func (t Tagged) without(o Tagged) Tagged {
	rest := Tagged{Workflow: t.Workflow, AllBut: t.AllBut && !o.AllBut}
	for _, step := range slices.Concat(t.Steps, o.Steps) {
		if (t.Has(step) && !o.Has(step)) != rest.Has(step) {
			rest.Steps = append(rest.Steps, step)
		}
	}
	return rest
}
