package series

import (
	"slices"
	"time"
)

// WarmUpShare returns which share of the planned time of a workflow's users lies in the job's warm-up. It is 0 if the
// plan is not known, or if the workflow waits for others.
func (r *Recorder) WarmUpShare(workflow string, warmUp time.Duration) float64 {
	plan := r.config.Plans[workflow]
	if !plan.Closed || slices.Contains(r.config.Later, workflow) {
		return 0
	}
	var within, all float64
	for _, s := range plan.Stages {
		area := func(d time.Duration) float64 {
			rise := float64((float64(s.To) - float64(s.From)) * d.Seconds() / s.For.Seconds())
			return float64(d.Seconds() * (float64(s.From) + rise/2))
		}
		within, all = within+area(min(warmUp, s.For)), all+area(s.For)
		warmUp = max(warmUp-s.For, 0)
	}
	return within / all
}
