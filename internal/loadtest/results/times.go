package results

import (
	"math"
	"time"

	"github.com/windtunnel/windtunnel/internal/loadtest/threshold"
)

// Duration converts a number of milliseconds to a time.Duration.
func Duration(ms float64) time.Duration {
	return time.Duration(math.Round(ms * float64(time.Millisecond)))
}

// TimeFigure is one statistic of Quantiles, such as the mean or the p99. Its Condition names the statistic, and has no
// limit. Of returns the statistic's value, in milliseconds.
type TimeFigure struct {
	threshold.Condition
	Of func(*Quantiles) *float64
}

// TimeFigures returns the mean, and then the quantiles in ascending order.
func TimeFigures() []TimeFigure {
	quantile := func(name string, q float64, of func(*Quantiles) *float64) TimeFigure {
		return TimeFigure{threshold.Condition{Name: name, Figure: threshold.Quantile, Quantile: q}, of}
	}
	return []TimeFigure{
		{threshold.Condition{Name: "avg", Figure: threshold.Mean}, func(q *Quantiles) *float64 { return q.Mean }},
		quantile("p50", 0.5, func(q *Quantiles) *float64 { return q.P50 }),
		quantile("p90", 0.9, func(q *Quantiles) *float64 { return q.P90 }),
		quantile("p95", 0.95, func(q *Quantiles) *float64 { return q.P95 }),
		quantile("p99", 0.99, func(q *Quantiles) *float64 { return q.P99 }),
		quantile("p99.9", 0.999, func(q *Quantiles) *float64 { return q.P999 }),
		quantile("max", 1, func(q *Quantiles) *float64 { return q.Max }),
	}
}

// RangeOf returns the lowest and the highest value that a statistic could have if the untimed requests, which have no
// response time, were included. Older stored results have no ranges, so for them the bounds are estimated from the
// nearest stored quantiles.
func (q *Quantiles) RangeOf(f *TimeFigure, untimed uint64) *Range {
	if r := q.Ranges[f.Name]; r != nil {
		return r
	}
	if untimed == 0 {
		return RangeOf(*f.Of(q), *f.Of(q))
	}
	low, high, shift := 0.0, math.Inf(1), float64(untimed)/float64(max(q.Count, 1))
	if f.Figure == threshold.Mean {
		return RangeOf(*f.Of(q)/(1+shift), high)
	}
	for _, other := range TimeFigures()[1:] {
		switch value := other.Of(q); {
		case value == nil:
		case other.Quantile <= f.Quantile-float64(shift*(1-f.Quantile)):
			low = *value
		case other.Quantile >= f.Quantile+shift:
			high = min(high, *value)
		}
	}
	return RangeOf(low, high)
}
