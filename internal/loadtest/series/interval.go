package series

import (
	"math"
	"time"

	"github.com/windtunnel/windtunnel/core/stats"
)

// Bounds of the number of batches into which a job is divided to estimate how much its figures vary.
const (
	minBatches = 5
	maxBatches = 10
)

// normal is the 97.5 % quantile of the normal distribution.
const normal = 1.959964

// Interval returns a 95 % confidence interval for a quantile. ok is false if there is too little data for one.
//
// It first computes an interval for the share of requests that are slower than the quantile, from how that share varies
// over time. The distribution of response times then maps both bounds to durations (Woodruff, JASA 1952).
type Interval func(q float64) (low, high time.Duration, ok bool)

// Intervals returns the intervals of the response times in a workflow, from an offset on; "" stands for all workflows.
// If times is not nil, the quantiles are of those, and the series only tells how much they vary.
func (r *Recorder) Intervals(workflow string, from time.Duration, times *stats.Sketch) Interval {
	r.mu.Lock()
	defer r.mu.Unlock()
	var parts []stats.Sketch
	if r.table != nil {
		cells := r.table.combined(place{workflow: workflow}, r.newerTimes(workflow))
		step := time.Duration(r.table.width) * r.config.Window
		parts = batches(cells[min(int((from+step-1)/step), len(cells)):])
	}
	return func(q float64) (low, high time.Duration, ok bool) {
		if times == nil {
			return interval(parts, q)
		}
		return intervalOf(times, parts, q)
	}
}

// newerTimes is newer(0) with only the response times of one workflow; "" stands for all. A result asks for each
// workflow, so the times of the others must not be merged each time.
func (r *Recorder) newerTimes(workflow string) *table {
	t := r.table.emptyCopy()
	for i := range r.recent {
		w := &r.recent[i]
		for j := range w.Parts {
			if p := &w.Parts[j]; workflow == "" || p.Workflow == workflow {
				c := cellOf(&p.Tally)
				t.at(place{workflow: workflow}, w.K).latency.Merge(&c.latency)
			}
		}
	}
	return t
}

// batches merges the response times of neighbouring cells into at most maxBatches sketches, without empty ones.
func batches(cells []cell) (out []stats.Sketch) {
	width := (len(cells) + maxBatches - 1) / maxBatches
	for i := 0; i < len(cells); i += width {
		var batch stats.Sketch
		for j := i; j < min(i+width, len(cells)); j++ {
			batch.Merge(&cells[j].latency)
		}
		if batch.Count() > 0 {
			out = append(out, batch)
		}
	}
	return out
}

func interval(batches []stats.Sketch, q float64) (low, high time.Duration, ok bool) {
	var all stats.Sketch
	for i := range batches {
		all.Merge(&batches[i])
	}
	return intervalOf(&all, batches, q)
}

func intervalOf(all *stats.Sketch, batches []stats.Sketch, q float64) (low, high time.Duration, ok bool) {
	if all.Count() == 0 {
		return 0, 0, false
	}
	value, parts := all.Quantile(q), make([]Part, len(batches))
	for i := range batches {
		parts[i] = Part{Hits: float64(batches[i].AtMost(value)), Requests: float64(batches[i].Count())}
	}
	n, known := Independent(parts)
	deviation := float64(normal * math.Sqrt(q*(1-q)/n))
	if !known || q-deviation < 0 || q+deviation > 1-0.5/float64(all.Count()) {
		return 0, 0, false // beyond the fastest or the slowest request
	}
	// The sketch adds its own error at both ends.
	low = time.Duration(float64(all.Quantile(q-deviation)) * (1 - stats.RelativeError))
	high = time.Duration(float64(all.Quantile(q+deviation)) * (1 + stats.RelativeError))
	return low, high, true
}

// Part is a part of a job's time: how many of its requests have a property.
type Part struct{ Hits, Requests float64 }

// Independent returns the effective sample size for the share of hits in consecutive parts: the number of independent
// requests that would estimate the share as precisely. known is false if there are fewer than five parts.
//
// A target that is slow or fails for a while affects many requests, so they are no independent samples. Therefore the
// job is divided into ten batches, and into five, of consecutive parts: how much the share varies among them shows how
// uncertain it is. If the bad times are about as long as a batch, neighbouring batches are alike, and the five longer
// ones vary more. The result is for use with the normal distribution.
func Independent(parts []Part) (n float64, known bool) {
	hits := 0.0
	for _, p := range parts {
		hits, n = hits+p.Hits, n+p.Requests
	}
	share, certain := hits/n, math.Inf(1)
	for _, count := range []int{maxBatches, minBatches} {
		batches, squares := inBatches(parts, count), 0.0
		b := float64(len(batches))
		if b < minBatches {
			continue
		}
		known = true
		for _, batch := range batches {
			residual := batch.Hits - float64(share*batch.Requests)
			squares += float64(residual * residual)
		}
		if variance := squares * b / (b - 1) / (n * n); variance > 0 {
			width := studentT(b-1) / normal
			certain = min(certain, share*(1-share)/(variance*width*width))
		}
	}
	return min(n, certain), known // at most n, although batches may agree by chance
}

// inBatches merges neighbouring parts into count batches, or fewer if there are not enough, without empty ones.
func inBatches(parts []Part, count int) (out []Part) {
	for i := range count {
		var batch Part
		for _, p := range parts[i*len(parts)/count : (i+1)*len(parts)/count] {
			batch.Hits, batch.Requests = batch.Hits+p.Hits, batch.Requests+p.Requests
		}
		if batch.Requests > 0 {
			out = append(out, batch)
		}
	}
	return out
}

// studentT returns the 97.5 % quantile of Student's t distribution, by its expansion around the normal distribution.
// With 4 degrees of freedom or more, it is within 2 %.
func studentT(degrees float64) float64 {
	const z = normal
	return z + (z*z*z+z)/(4*degrees) + (5*z*z*z*z*z+16*z*z*z+3*z)/(96*degrees*degrees)
}
