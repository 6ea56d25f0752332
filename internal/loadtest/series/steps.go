package series

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/stats"
)

// activity is the first and the last window in which a step of a workflow has sent.
type activity struct {
	first, last int64
	sent        uint64 // 0 if the workers report no sends; first and last are then windows in which requests ended
}

// noteSteps records in which window the steps of a part were active, and when the first one has failed.
func (r *Recorder) noteSteps(k int64, p *stats.Part) {
	if first, known := r.failed[p.Workflow]; p.Tally.Counts.Errors() > 0 && (!known || k < first) {
		r.failed[p.Workflow] = k
	}
	for i := range p.Tally.Steps {
		at, sent := place{workflow: p.Workflow, step: p.Tally.Steps[i].Name}, p.Tally.Steps[i].Counts.Started
		switch a, known := r.steps[at]; {
		case !known:
			r.steps[at] = activity{k, k, sent}
		case sent > 0 || a.sent == 0:
			r.steps[at] = activity{min(a.first, k), max(a.last, k), a.sent + sent}
		}
	}
}

// uncountSteps takes back the sends that noteSteps has counted for a window, of which another revision counts.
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

// StepSpan is like Span for the requests of one step. A step sends for as long as iterations begin, or longer if they
// are slowed down on their way to it. The time of the steps before and after it does not count.
func (r *Recorder) StepSpan(workflow, step string, without time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	span := func(workflow string, begin, end time.Duration) time.Duration {
		if !r.isWhole(workflow) && r.table != nil {
			end = min(end, r.newest())
		}
		return r.dueBetween(max(begin, without), end)
	}
	spans, begun := map[string]time.Duration{}, map[string]int64{} // A plan may begin without load.
	for at, a := range r.steps {
		if first, known := begun[at.workflow]; !known || a.first < first {
			begun[at.workflow] = a.first
		}
	}
	for at, a := range r.steps {
		if at.step != step || workflow != "" && at.workflow != workflow {
			continue
		}
		from, to := r.due(at.workflow, false)
		length := max(to-from, r.since(a.last)-r.since(a.first))
		offset := r.since(a.first) - r.since(begun[at.workflow])
		// The first iterations may have failed before they reached the step, or only the counts of their windows are
		// left. Then its last request tells the offset.
		failed, hasFailed := r.failed[at.workflow]
		if gap, hasGap := r.started[""]; hasFailed && failed <= a.first || hasGap && gap < a.first {
			offset = min(offset, max(r.since(a.last+1)-length-from, 0))
		}
		from += offset
		spans[at.workflow] = span(at.workflow, from, from+length)
	}
	if len(spans) == 0 { // no window has the step
		begin, end := r.due(workflow, true)
		return span(workflow, begin, end)
	}
	return r.jointSpan(spans)
}

// IsPooled reports whether a step seems to be counted under stats.OtherSteps: the workflow has that, but not the step.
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
