package series

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/stats"
)

// activity records when a step of a workflow has last sent a request, and how many requests it has sent.
type activity struct {
	last int64  // the index of the last window in which the step has sent
	sent uint64 // 0 if the workers report no sends; last is then a window in which requests ended
}

// noteSteps records that the steps of p, one workflow's statistics in one datacenter, were active in window k.
func (r *Recorder) noteSteps(k int64, p *stats.Part) {
	for i := range p.Tally.Steps {
		at, sent := place{workflow: p.Workflow, step: p.Tally.Steps[i].Name}, p.Tally.Steps[i].Counts.Started
		switch a, known := r.steps[at]; {
		case !known:
			r.steps[at] = activity{k, sent}
		case sent > 0 || a.sent == 0:
			r.steps[at] = activity{max(a.last, k), a.sent + sent}
		}
	}
}

// uncountSteps subtracts the sends that noteSteps has counted for a window, when another revision replaces the window.
func (r *Recorder) uncountSteps(w *stats.Window) {
	for i := range w.Parts {
		p := &w.Parts[i]
		for k := range p.Tally.Steps {
			at := place{workflow: p.Workflow, step: p.Tally.Steps[k].Name}
			a := r.steps[at]
			a.sent -= p.Tally.Steps[k].Counts.Started
			r.steps[at] = a
		}
	}
}

// Steps returns the planned steps of a workflow, or nil if they are not known.
func (r *Recorder) Steps(workflow string) []Step { return r.config.Steps[workflow] }

// Carried estimates how many measured requests were carried over from the warm-up: their iterations began during it.
// They are not part of the load that was planned for the time after the warm-up. steps has the measured requests of all
// steps of the workflow, and has selects the steps to count.
//
// A step is due later than its iteration by the pauses and the response times before it, so it is measured for that
// much longer.
func (r *Recorder) Carried(
	workflow string, warmUp time.Duration, steps stats.Steps, has func(step string) bool,
) (n float64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, started := r.started[workflow]; !started || r.config.Plans[workflow].Closed {
		return 0
	}
	due := r.loadPeriod(workflow, false)
	warming := min(max(r.warmUpOf(workflow, warmUp), due.from), due.to) - due.from
	var lead time.Duration
	for _, planned := range r.config.Steps[workflow] {
		if i := slices.IndexFunc(steps, func(s stats.Step) bool { return s.Name == planned.Name }); i >= 0 {
			if longer := min(lead, warming); longer > 0 && has(planned.Name) {
				n += float64(steps[i].Counts.Sent()) * float64(longer) / float64(due.to-due.from-warming+longer)
			}
			lead += steps[i].Service.Mean()
		}
		lead += planned.Pause
	}
	return n
}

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
