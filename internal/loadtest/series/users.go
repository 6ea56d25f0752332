package series

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/corelib/measured"
)

// WarmUpShare returns which share of the planned time of a workflow's users lies in the job's warm-up. It is 0 if the
// plan is not known, or if the workflow waits for other workflows and the gate has not reported how much of it is
// warm-up.
func (r *Recorder) WarmUpShare(workflow string, warmUp time.Duration) float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	// config.Later lists the workflows that wait for others. In a Closed plan, the stages count users, not a rate.
	plan, isLater := r.config.Plans[workflow], slices.Contains(r.config.Later, workflow)
	i := slices.IndexFunc(r.warmUpRules, func(a measured.Applied) bool { return a.Workflow == workflow })
	if !plan.Closed || isLater && i < 0 {
		return 0
	}
	if isLater {
		warmUp = min(warmUp, r.warmUpRules[i].WarmUp)
	}
	var within, all float64
	for _, s := range plan.Stages {
		// area returns the user-seconds of the stage's first d, while the number of users changes linearly.
		area := func(d time.Duration) float64 {
			rise := float64((float64(s.To) - float64(s.From)) * d.Seconds() / s.For.Seconds())
			return float64(d.Seconds() * (float64(s.From) + rise/2))
		}
		within, all = within+area(min(warmUp, s.For)), all+area(s.For)
		warmUp = max(warmUp-s.For, 0)
	}
	return within / all
}
