package stats

import (
	"slices"

	"github.com/windtunnel/windtunnel/core/wire"
)

// Bounds of the steps of one workflow. With them, an entry stays small enough to be sent.
const (
	MaxSteps       = 32  // distinct names; further names are counted under OtherSteps
	MaxStepName    = 64  // bytes
	MaxStepCauses  = 16  // distinct causes of one step
	MaxStepExample = 100 // bytes of the example text of one cause
)

// OtherSteps is the name under which a workflow's steps beyond MaxSteps are counted.
const OtherSteps = "other steps"

// Step is what was measured of one step: a named part of an iteration, usually one request. An iteration is one
// arrival of the plan and is counted in Counts, however many of its steps ran.
type Step struct {
	Name    string
	Counts  Counts // how often the step ran, by outcome
	Service Sketch // duration of each run of the step that was sent and not interrupted
	Causes  Causes
	Carried uint64 // runs that were sent and are measured, although their iterations have begun in the warm-up
}

// Fields implements wire.Message.
func (s *Step) Fields(c *wire.Coder) {
	c.String(1, &s.Name)
	wire.Nested(c, 2, &s.Counts)
	wire.Nested(c, 3, &s.Service)
	wire.List(c, 4, (*[]Cause)(&s.Causes))
	c.Uint64(5, &s.Carried)
}

// add counts a sample.
func (s *Step) add(sample *Sample) {
	s.Counts.add(sample)
	if sample.Carried && !sample.Held && sample.Outcome != NotSent {
		s.Carried++
	}
	if sample.isMeasured() {
		s.Service.Add(sample.Service)
	}
	s.Causes.countSampleUpTo(MaxStepCauses, MaxStepExample, sample)
}

// merge adds the counts and causes of o.
func (s *Step) merge(o *Step) {
	if s.count(o) {
		s.Causes.merge(o.Causes, MaxStepCauses, MaxStepExample)
	}
}

// count adds the counts of o, without its causes. Sums that exceed 64 bits, which only a faulty peer can report, are
// not added.
func (s *Step) count(o *Step) bool {
	sum, ok := s.Counts.Add(o.Counts)
	if !ok || !s.Service.Merge(&o.Service) {
		return false
	}
	s.Counts, s.Carried = sum, s.Carried+o.Carried
	return true
}

// Steps are the steps of a workflow, in the order in which they first ended.
type Steps []Step

// Merge adds the counts of o, name by name.
func (s *Steps) Merge(o Steps) {
	for i := range o {
		s.find(o[i].Name).merge(&o[i])
	}
}

// Clone returns a copy that shares no memory with s.
func (s Steps) Clone() Steps {
	out := slices.Clone(s)
	for i := range out {
		out[i].Service, out[i].Causes = out[i].Service.Clone(), slices.Clone(out[i].Causes)
	}
	return out
}

// find returns the step of a name, which it adds if it is new.
func (s *Steps) find(name string) *Step {
	name = shortened(name, MaxStepName)
	for i := range *s {
		if (*s)[i].Name == name {
			return &(*s)[i]
		}
	}
	if name != OtherSteps && s.named() >= MaxSteps {
		return s.find(OtherSteps)
	}
	*s = append(*s, Step{Name: name})
	return &(*s)[len(*s)-1]
}

// named returns the number of steps other than OtherSteps, which may be at any position.
func (s *Steps) named() int {
	if slices.ContainsFunc(*s, func(step Step) bool { return step.Name == OtherSteps }) {
		return len(*s) - 1
	}
	return len(*s)
}
