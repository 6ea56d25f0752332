package outcome

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/measured"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
	"github.com/windtunnel/windtunnel/internal/loadtest/threshold"
)

// Violated returns the first aborting condition that does not hold, or nil. It is called while the job runs. totals are
// the newest that the gate has reported, or nil; unlike the course, they need neither windows nor a ledger.
func Violated(t threshold.Set, course *series.Recorder, totals *measured.Totals) *results.Threshold {
	return firstViolated(t, figuresSoFar(t, course, totals))
}

// interimSpread is how far apart the interim totals of two workers may end.
const interimSpread = 2 * time.Second

// ViolatedByInterim is like Violated for totals with interim sums, which are newer than the course. If they are whole,
// rates are judged by them too, over the span that is most favorable to the target.
func ViolatedByInterim(
	t threshold.Set, course *series.Recorder, totals *measured.Totals, whole bool,
) *results.Threshold {
	all, counted := figuresSoFar(t, course, totals), series.MeasuredBy(totals)
	for i := range t.Conditions {
		c := &t.Conditions[i]
		if !whole || c.Figure != threshold.PerSecond {
			continue
		}
		spread := max(interimSpread, totals.Window)
		if strings.HasPrefix(c.Operator, ">") {
			spread = -spread
		}
		f := figuresOf(c, course, counted, func(of threshold.Part) figures {
			return recent(of, counted, totals.Span(of.Workflow)+spread)
		})
		f.started = f.counts.Started
		if f.span > max(spread, 0) {
			all[i] = &f
		}
	}
	return firstViolated(t, all)
}

func firstViolated(t threshold.Set, all []*figures) *results.Threshold {
	for i, f := range all {
		if c := &t.Conditions[i]; c.Abort && f.span >= c.After {
			if judged := f.judgeSoFar(c); judged.Crossed && !judged.Undecided {
				return &judged
			}
		}
	}
	return nil
}

// SoFar judges the conditions of a job that runs, by the same figures as Violated.
func SoFar(t threshold.Set, course *series.Recorder, totals *measured.Totals) (all []results.Threshold) {
	for i, f := range figuresSoFar(t, course, totals) {
		all = append(all, f.judgeSoFar(&t.Conditions[i]))
	}
	return all
}

// figuresSoFar returns the figures of each condition of a job that runs.
func figuresSoFar(t threshold.Set, course *series.Recorder, totals *measured.Totals) (all []*figures) {
	windowed := course.Measured() // computed once for all conditions
	var counted *series.Measured
	if totals != nil && totals.WarmUp == t.WarmUp {
		counted = series.MeasuredBy(totals)
	}
	for i := range t.Conditions {
		c := &t.Conditions[i]
		var f figures
		// a rate needs windows: workers' totals end at different times
		if counted == nil || c.Figure == threshold.PerSecond {
			f = figuresOf(c, course, windowed, func(of threshold.Part) figures {
				return recent(of, windowed, spanOf(of, course, t.WarmUp))
			})
			f.started = f.counts.Started
		} else {
			f = figuresOf(c, course, counted, func(of threshold.Part) figures {
				part := recent(of, counted, totals.Span(of.Workflow))
				part.waiting = totals.WaitingIn(of.Datacenter, of.Workflow, of.Step)
				return part
			})
		}
		all = append(all, &f)
	}
	return all
}

// judgeSoFar compares the figures of a running job with a condition, which is undecided until a request is counted. The
// time that requests in flight have waited so far can break a response time limit, but never helps to meet it.
func (f *figures) judgeSoFar(c *threshold.Condition) results.Threshold {
	if c.LimitsTime() && f.waiting.Count() > 0 {
		with := figures{latency: new(f.waiting.Clone())}
		with.latency.Merge(f.latency)
		if judged := with.judge(c); judged.Crossed {
			judged.Seen, judged.InFlight = "at least "+judged.Seen, true
			return judged
		}
	}
	if f.counts.Planned() == 0 && !f.pooled {
		return results.Threshold{
			Name: c.Name, Limit: c.Bound, Crossed: true, Undecided: true, Seen: "nothing was measured yet",
		}
	}
	judged := f.judge(c)
	judged.Undecided = f.pooled
	return judged
}

// generatorDoubt returns why the load generator may have crossed a condition itself, or "". It judges only the part of
// the job that the condition names: a stall of one small workflow disappears in the delay of the whole job.
func (e *evidence) generatorDoubt(c *threshold.Condition, maxDelay time.Duration) string {
	f := figuresOf(c, e.course, e.measured, e.figures)
	if c.Of.Workflow == "" && f.judge(c).Crossed && !e.withoutLateStarts(f).judge(c).Crossed {
		return "some workflows have started late, which may explain the low rate"
	}
	delay := f.delay.Quantile(0.99)
	// The p99 delay misses a few very late requests, which can still decide a mean or a quantile above p99. Use the
	// maximum delay if the figure would meet its limit without the delay, or consists mostly of delay.
	if delay <= maxDelay && c.LimitsTime() && !f.pooled && (c.Figure == threshold.Mean || c.Quantile > 0.99) {
		own, seen := (&figures{latency: &f.delay}).value(c), f.value(c)
		if seen-own < c.Limit || own > seen/2 {
			delay = f.delay.Max()
		}
	}
	if delay <= maxDelay {
		return ""
	}
	return fmt.Sprintf("the load generator has sent some of these requests %s late", Duration(delay))
}

// withoutLateStarts returns the figures that a job would have if each workflow had started when it was due.
func (e *evidence) withoutLateStarts(f figures) *figures {
	if f.span > 0 {
		f.span = max(f.span-e.course.StartDelay(), 1)
	}
	f.onTime = 1
	return &f
}

// judge compares a job that has ended with a condition. If the time of some requests is unknown, the verdict must be
// the same whether or not they belong to the warm-up; otherwise it is undecided.
func (e *evidence) judge(c *threshold.Condition) results.Threshold {
	f := figuresOf(c, e.course, e.measured, e.figures)
	if c.Selector != "" {
		f.unplaced, _ = f.unplaced.Add(unassigned(e.result)) // cannot overflow: the result has both
	}
	out := f.judge(c)
	if e.warmUp > 0 && out.Unmeasured && !f.pooled {
		out.Seen += " after the warm-up"
	}
	var values []float64
	for _, extreme := range append(e.extremes(f), f) {
		out.Undecided = out.Undecided || extreme.judge(c).Crossed != out.Crossed
		if !f.pooled && !math.IsNaN(extreme.value(c)) {
			values = append(values, extreme.value(c))
		}
	}
	if out.Undecided {
		out.Seen = formatFigure(c.Figure, slices.Min(values)) + " to " + formatFigure(c.Figure, slices.Max(values))
		out.Crossed, out.Margin, out.Meaning = true, "", "requests are counted, but it is not known when they were sent"
	}
	return out
}

// judge compares the figures with a condition. A figure that was not measured fulfils none.
func (f *figures) judge(c *threshold.Condition) results.Threshold {
	out := results.Threshold{Name: c.Name, Limit: c.Bound, Crossed: true, Unmeasured: true}
	out.Seen = "nothing was measured"
	if f.pooled {
		out.Seen = fmt.Sprintf("not known: only the first %d steps are counted separately", stats.MaxSteps)
		return out
	}
	seen := f.value(c)
	if math.IsNaN(seen) {
		return out
	}
	out.Unmeasured = false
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
func (f *figures) value(c *threshold.Condition) float64 {
	sent, failed := float64(f.counts.Sent()), float64(f.counts.Errors())
	measured := float64(f.counts.Measured()) // what windtunnel has interrupted is neither an error nor a success
	switch c.Figure {
	case threshold.Quantile, threshold.Mean:
		switch {
		case f.latency.Count() == 0:
			return math.NaN()
		case c.Figure == threshold.Mean:
			return float64(f.latency.Mean())
		case c.Quantile == 0:
			return float64(f.latency.Min())
		}
		return float64(f.latency.Quantile(c.Quantile))
	case threshold.ErrorRate:
		return failed / measured // without requests NaN, like the others
	case threshold.SuccessRate:
		return float64(f.counts.OK) / measured
	case threshold.SentRate:
		return float64(sent / float64(f.planned) * f.onTime)
	case threshold.PerSecond:
		if f.span <= 0 {
			return math.NaN()
		}
		return cmp.Or(float64(f.started), sent) / f.span.Seconds()
	case threshold.Errors:
		if measured == 0 {
			return math.NaN()
		}
		return failed
	}
	return sent
}

func formatFigure(figure threshold.Figure, value float64) string {
	switch figure {
	case threshold.Quantile, threshold.Mean:
		return Duration(time.Duration(value))
	case threshold.ErrorRate, threshold.SuccessRate, threshold.SentRate:
		return percent(value)
	case threshold.PerSecond:
		return results.RateText(value)
	}
	return fmt.Sprintf("%.0f", value)
}

// margin describes how far a value is from its limit.
func margin(figure threshold.Figure, seen, limit float64) string {
	side := "below"
	if seen > limit {
		side = "above"
	}
	difference := math.Abs(seen - limit)
	switch {
	case difference == 0:
		return "at the limit"
	case figure == threshold.ErrorRate, figure == threshold.SuccessRate, figure == threshold.SentRate:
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
