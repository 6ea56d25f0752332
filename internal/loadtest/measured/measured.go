// Package measured sums up what a job's thresholds are about: all requests after its warm-up.
//
// The gate adds each entry that it applies, whether or not a window takes it. So these totals are as exact as those of
// the whole job, while the time series may lack what has arrived too late. They do not have the requests
// that a lost worker has not reported.
package measured

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Totals are the sums of a job's entries after its warm-up. A value never changes, so any task may read it.
type Totals struct {
	WarmUp, Window time.Duration
	Parts          []Part
	// Inexact means that Parts may lack requests after the warm-up: an entry had requests from both sides of its end,
	// or the job's first window was reported after later ones had been left out.
	Inexact bool

	Entries uint64 // that were added, with the warm-up
	Begin   int64  // the job's first window
	LeftOut int64  // how many windows from there on have entries that were left out
}

// Part is what was measured of one workflow in one datacenter.
type Part struct {
	Datacenter, Workflow string
	First, Last          int64       // windows
	Tally                stats.Tally // without examples of failures
}

// Fields implements wire.Message.
func (t *Totals) Fields(c *wire.Coder) {
	c.Duration(1, &t.WarmUp)
	c.Duration(2, &t.Window)
	wire.List(c, 3, &t.Parts)
	c.Bool(4, &t.Inexact)
	c.Uint64(5, &t.Entries)
	c.Int64(6, &t.Begin)
	c.Int64(7, &t.LeftOut)
}

// Fields implements wire.Message.
func (p *Part) Fields(c *wire.Coder) {
	c.String(1, &p.Datacenter)
	c.String(2, &p.Workflow)
	c.Int64(3, &p.First)
	c.Int64(4, &p.Last)
	wire.Nested(c, 5, &p.Tally)
}

// Windows returns how many windows of a size belong to a warm-up.
func Windows(warmUp, size time.Duration) int64 { return int64((warmUp + size - 1) / size) }

// With returns the totals after further entries. It keeps nothing of them.
func (t *Totals) With(entries []*stats.Entry) *Totals {
	next := *t
	next.Parts = slices.Clone(t.Parts)
	isShared := slices.Repeat([]bool{true}, len(t.Parts)) // with t
	for _, e := range entries {
		if !next.isMeasured(e) {
			continue
		}
		first := e.K - int64(e.Span)
		i := slices.IndexFunc(next.Parts, func(p Part) bool {
			return p.Datacenter == e.Stream.Datacenter && p.Workflow == e.Stream.Workflow
		})
		if i < 0 {
			i, isShared = len(next.Parts), append(isShared, false)
			next.Parts = append(next.Parts, Part{e.Stream.Datacenter, e.Stream.Workflow, first, e.K, stats.Tally{}})
		}
		p := &next.Parts[i]
		if isShared[i] {
			p.Tally, isShared[i] = p.Tally.Clone(), false
		}
		p.First, p.Last = min(p.First, first), max(p.Last, e.K)
		p.Tally.Merge(&stats.Tally{Counts: e.Delta, Measures: e.Measures, Steps: e.Steps, Requests: e.Requests})
	}
	return &next
}

// isMeasured counts an entry, and reports whether all of it is after the warm-up.
func (t *Totals) isMeasured(e *stats.Entry) bool {
	first, warming := e.K-int64(e.Span), Windows(t.WarmUp, t.Window)
	if t.Entries == 0 {
		t.Begin = first
	} else if first < t.Begin {
		t.LeftOut, t.Begin = t.LeftOut+t.Begin-first, first
	}
	t.Entries++
	if warming == 0 {
		return true
	}
	isAfter := first-t.Begin >= warming
	if !isAfter {
		t.LeftOut = max(t.LeftOut, e.K-t.Begin+1)
	}
	t.Inexact = t.LeftOut > warming
	return isAfter
}

// Span returns for how long a workflow has had load after the warm-up; "" stands for all.
func (t *Totals) Span(workflow string) time.Duration {
	var first, last int64
	found := false
	for i := range t.Parts {
		if p := &t.Parts[i]; workflow == "" || p.Workflow == workflow {
			if !found {
				first, last, found = p.First, p.Last, true
			}
			first, last = min(first, p.First), max(last, p.Last)
		}
	}
	return time.Duration(last-first) * t.Window // the first and the last window have load for one together
}
