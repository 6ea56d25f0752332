package series

import (
	"slices"

	"github.com/windtunnel/windtunnel/core/stats"
)

// activity records when a step of a workflow has last sent a request, and how many requests it has sent.
type activity struct {
	last int64  // the index of the last window in which the step has sent
	sent uint64 // 0 if the workers report no sends; last is then a window in which requests ended
	// repeats counts the responses after which the step was sent again: polls, and ends of sessions.
	repeats uint64
}

// runs returns how many iterations have reached the step.
func (a activity) runs() uint64 { return a.sent - min(a.repeats, a.sent) }

// noteSteps records that the steps of p, one workflow's statistics in one datacenter, were active in window k.
func (r *Recorder) noteSteps(k int64, p *stats.Part) {
	for i := range p.Tally.Steps {
		at, n := place{workflow: p.Workflow, step: p.Tally.Steps[i].Name}, &p.Tally.Steps[i].Counts
		a, known := r.steps[at]
		if !known || (n.Started > 0 || a.sent == 0) && k > a.last {
			a.last = k
		}
		r.steps[at] = activity{a.last, a.sent + n.Started, a.repeats + n.Held + n.Renewals}
	}
}

// uncountSteps subtracts the sends that noteSteps has counted for a window, when another revision replaces the window.
func (r *Recorder) uncountSteps(w *stats.Window) {
	for i := range w.Parts {
		p := &w.Parts[i]
		for k := range p.Tally.Steps {
			at := place{workflow: p.Workflow, step: p.Tally.Steps[k].Name}
			a, n := r.steps[at], &p.Tally.Steps[k].Counts
			r.steps[at] = activity{a.last, a.sent - n.Started, a.repeats - n.Held - n.Renewals}
		}
	}
}

// Steps returns the planned steps of a workflow, or nil if they are not known.
func (r *Recorder) Steps(workflow string) []Step { return r.config.Steps[workflow] }

// IsPooled reports whether a step seems to be counted under stats.OtherSteps, the name that the steps share if a
// workflow has too many to count separately. That is so if the workflow has an entry for stats.OtherSteps, but no entry
// for the step.
func (r *Recorder) IsPooled(workflow, step string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, hasOthers := r.steps[place{workflow: workflow, step: stats.OtherSteps}]
	_, hasStep := r.steps[place{workflow: workflow, step: step}]
	return hasOthers && !hasStep
}

// addSteps adds steps name by name. Unlike Steps.Merge it keeps every name, since they may be of several workflows.
func addSteps(sum, more stats.Steps) stats.Steps {
	for i := range more {
		at := slices.IndexFunc(sum, func(s stats.Step) bool { return s.Name == more[i].Name })
		if at < 0 {
			at, sum = len(sum), append(sum, stats.Step{Name: more[i].Name})
		}
		one := sum[at : at+1]
		one.Merge(more[i : i+1])
	}
	return sum
}
