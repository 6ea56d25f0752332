package outcome

import (
	"fmt"
	"math"
	"slices"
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
	windowed := course.Measured() // once: there may be many conditions
	var counted *series.Measured
	if totals != nil && totals.WarmUp == t.WarmUp {
		counted = series.MeasuredBy(totals)
	}
	for i := range t.Conditions {
		c := &t.Conditions[i]
		var f figures
		switch {
		case !c.Abort:
			continue
		case counted == nil || c.Figure == threshold.PerSecond: // totals do not all end at the same time
			f = figuresOf(c, course, windowed, func(of threshold.Part) figures {
				return recent(of, windowed, spanOf(of, course, t.WarmUp))
			})
		default:
			f = figuresOf(c, course, counted, func(of threshold.Part) figures {
				return recent(of, counted, totals.Span(of.Workflow))
			})
		}
		if f.span >= c.After && f.counts.Planned() > 0 {
			if judged := f.judge(c); judged.Crossed {
				return &judged
			}
		}
	}
	return nil
}

// judge compares a job that has ended with a condition. The verdict must be the same wherever the requests belong whose
// time is not known.
func (e *evidence) judge(c *threshold.Condition) results.Threshold {
	f := figuresOf(c, e.course, e.measured, e.figures)
	out := f.judge(c)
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
		return sent / f.span.Seconds()
	case threshold.Errors:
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
