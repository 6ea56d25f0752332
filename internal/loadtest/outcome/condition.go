package outcome

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// figures are what was measured of a part of a job.
type figures struct {
	counts  stats.Counts
	planned uint64
	latency *stats.Sketch
	span    time.Duration // for which load was due
	onTime  float64       // see series.Recorder.OnTime
	pooled  bool          // there are none, because a step is not counted separately
}

// Violated returns the first aborting condition that does not hold, or nil. It is called while the job runs.
func Violated(t jobfile.Thresholds, course *series.Recorder) *results.Threshold {
	if !slices.ContainsFunc(t.Conditions, func(c jobfile.Condition) bool { return c.Abort }) {
		return nil
	}
	measured := course.Measured() // once: there may be many conditions
	for i := range t.Conditions {
		c := &t.Conditions[i]
		if !c.Abort {
			continue
		}
		f := figuresOf(c, course, measured, func(of jobfile.Part) figures {
			return recent(of, measured, spanOf(of, course, t.WarmUp))
		})
		if f.span >= c.After && f.counts.Planned() > 0 {
			if judged := f.judge(c); judged.Crossed {
				return &judged
			}
		}
	}
	return nil
}

// figuresOf returns the figures that a condition is about, given the figures of any part: of all with its tag, if it
// has one.
func figuresOf(
	c *jobfile.Condition, course *series.Recorder, measured *series.Measured, of func(jobfile.Part) figures,
) figures {
	if len(c.Tagged) == 0 {
		return of(c.Of)
	}
	sum := figures{latency: &stats.Sketch{}, onTime: 1}
	add := func(workflow, step string) {
		f := of(jobfile.Part{Workflow: workflow, Datacenter: c.Of.Datacenter, Step: step})
		sum.counts, _ = sum.counts.Add(f.counts) // it fits: the gate has added them, too
		sum.planned, sum.span = sum.planned+f.planned, max(sum.span, f.span)
		sum.latency.Merge(f.latency)
	}
	for _, t := range c.Tagged {
		switch {
		case slices.ContainsFunc(t.Steps, func(step string) bool { return course.IsPooled(t.Workflow, step) }):
			return figures{pooled: true}
		case !t.AllBut:
			for _, step := range t.Steps {
				add(t.Workflow, step)
			}
		case len(t.Steps) == 0:
			add(t.Workflow, "")
		default:
			all := measured.Of("", t.Workflow).Steps
			for i := range all {
				if !slices.Contains(t.Steps, all[i].Name) {
					add(t.Workflow, all[i].Name)
				}
			}
		}
	}
	return sum
}

// spanOf returns for how long the requests of a part of a job were due, without the warm-up.
func spanOf(of jobfile.Part, course *series.Recorder, warmUp time.Duration) time.Duration {
	if of.Step != "" {
		return course.StepSpan(of.Workflow, of.Step, warmUp)
	}
	return course.Span(of.Workflow, warmUp)
}

// recent returns the figures of a part of a job in the windows so far, without the warm-up.
func recent(of jobfile.Part, measured *series.Measured, span time.Duration) figures {
	sum := measured.Of(of.Datacenter, of.Workflow)
	if of.Step != "" {
		return ofStep(of.Step, span, sum.Steps)
	}
	return figures{
		counts: sum.Counts, planned: sum.Counts.Planned(), latency: &sum.Measures.Latency, span: span, onTime: 1,
	}
}

// final returns the figures of a part of a job that has ended. They are exact unless the windows are needed: for a
// warm-up, and for a datacenter's response times and steps.
func final(
	of jobfile.Part, r *protocol.JobResult, warmUp time.Duration, measured *series.Measured, course *series.Recorder,
) figures {
	f := recent(of, measured, spanOf(of, course, warmUp))
	if of.Step != "" {
		if of.Datacenter != "" || warmUp > 0 && f.counts.Planned() > 0 { // an older gate has none in its windows
			return f
		}
		var steps []stats.Steps
		for i := range r.Workflows {
			if of.Workflow == "" || of.Workflow == r.Workflows[i].Workflow {
				steps = append(steps, r.Workflows[i].Steps)
			}
		}
		return ofStep(of.Step, spanOf(of, course, 0), steps...)
	}
	if of.Workflow == "" {
		f.onTime = course.OnTime()
	}
	counts, planned := accounted(of, r)
	if warmUp > 0 {
		f.planned += planned - min(planned, counts.Planned()) // what was lost with a worker is in no window
		return f
	}
	f.counts, f.planned = counts, planned
	switch {
	case of.Datacenter != "":
	case of.Workflow == "":
		requests := r.InRequests()
		f.latency = &requests.Measures.Latency
	default:
		for i := range r.Workflows {
			if r.Workflows[i].Workflow == of.Workflow {
				requests := r.Workflows[i].InRequests()
				f.latency = &requests.Measures.Latency
			}
		}
	}
	return f
}

// accounted returns the counts of a part's requests, and how many were planned.
func accounted(of jobfile.Part, r *protocol.JobResult) (counts stats.Counts, planned uint64) {
	iterate := map[string]bool{}
	for i := range r.Workflows {
		w := &r.Workflows[i]
		if of.Workflow != "" && w.Workflow != of.Workflow || !w.HasIterations() {
			continue
		}
		requests := w.InRequests().Counts
		if of.Datacenter != "" {
			requests, _ = w.RequestsIn(of.Datacenter)
		}
		iterate[w.Workflow] = true
		counts, _ = counts.Add(requests) // it fits: the gate has added them, too
		planned += requests.Planned()
	}
	for i := range r.Books.Lines {
		l := &r.Books.Lines[i]
		switch {
		case of.Workflow != "" && l.Workflow != of.Workflow, of.Datacenter != "" && l.Datacenter != of.Datacenter:
		case iterate[l.Workflow]: // each iteration that is missing is at least one request
			planned += l.Planned - min(l.Planned, l.Applied.Planned())
		default:
			counts, _ = counts.Add(l.Applied)
			planned += l.Planned
		}
	}
	return counts, planned
}

// ofStep returns the figures of the steps that have a name.
func ofStep(name string, span time.Duration, all ...stats.Steps) figures {
	f := figures{latency: &stats.Sketch{}, span: span, onTime: 1}
	for _, steps := range all {
		for i := range steps {
			if steps[i].Name == name {
				f.counts, _ = f.counts.Add(steps[i].Counts)
				f.latency.Merge(&steps[i].Service)
			}
		}
	}
	f.planned = f.counts.Planned()
	return f
}

// judge compares the figures with a condition. A figure that was not measured fulfils none.
func (f *figures) judge(c *jobfile.Condition) results.Threshold {
	out := results.Threshold{Name: c.Name, Limit: c.Bound, Crossed: true, Seen: "nothing was measured"}
	if f.pooled {
		out.Seen = fmt.Sprintf("not known: only the first %d steps are counted separately", stats.MaxSteps)
		return out
	}
	seen := f.value(c)
	if math.IsNaN(seen) {
		return out
	}
	switch c.Operator {
	case "<":
		out.Crossed = !(seen < c.Limit)
	case "<=":
		out.Crossed = !(seen <= c.Limit)
	case ">":
		out.Crossed = !(seen > c.Limit)
	case ">=":
		out.Crossed = !(seen >= c.Limit)
	}
	out.Seen, out.Margin = formatFigure(c.Figure, seen), margin(c.Figure, seen, c.Limit)
	return out
}

// value returns the figure of a condition, or NaN if it was not measured.
func (f *figures) value(c *jobfile.Condition) float64 {
	sent, failed := float64(f.counts.Sent()), float64(f.counts.Errors())
	measured := float64(f.counts.Measured()) // what windtunnel has interrupted is neither an error nor a success
	switch c.Figure {
	case jobfile.Quantile, jobfile.Mean:
		switch {
		case f.latency.Count() == 0:
			return math.NaN()
		case c.Figure == jobfile.Mean:
			return float64(f.latency.Mean())
		case c.Quantile == 0:
			return float64(f.latency.Min())
		}
		return float64(f.latency.Quantile(c.Quantile))
	case jobfile.ErrorRate:
		return failed / measured // without requests NaN, like the others
	case jobfile.SuccessRate:
		return float64(f.counts.OK) / measured
	case jobfile.SentRate:
		return sent / float64(f.planned) * f.onTime
	case jobfile.PerSecond:
		if f.span <= 0 {
			return math.NaN()
		}
		return sent / f.span.Seconds()
	case jobfile.Errors:
		return failed
	}
	return sent
}

func formatFigure(figure jobfile.Figure, value float64) string {
	switch figure {
	case jobfile.Quantile, jobfile.Mean:
		return Duration(time.Duration(value))
	case jobfile.ErrorRate, jobfile.SuccessRate, jobfile.SentRate:
		return percent(value)
	case jobfile.PerSecond:
		return results.RateText(value)
	}
	return fmt.Sprintf("%.0f", value)
}

// margin describes how far a value is from its limit.
func margin(figure jobfile.Figure, seen, limit float64) string {
	side := "below"
	if seen > limit {
		side = "above"
	}
	difference := math.Abs(seen - limit)
	switch {
	case difference == 0:
		return "at the limit"
	case figure == jobfile.ErrorRate, figure == jobfile.SuccessRate, figure == jobfile.SentRate:
		points := fmt.Sprintf("%.3g points ", 100*difference)
		if points == "1 points " {
			points = "1 point "
		}
		return points + side
	case limit == 0:
		return ""
	}
	if seen >= 3*limit {
		return fmt.Sprintf("%.3g times the limit", seen/limit)
	}
	if difference < limit/100 {
		return "less than 1% " + side
	}
	return fmt.Sprintf("%.0f%% %s", 100*difference/limit, side)
}
