// Package measured sums up the requests by which a job's target is judged.
//
// The gate gives each workflow a [Rule]. By that rule the worker leaves out the requests that were planned in the
// warm-up, and the times of requests that failed at once without a response: see load.Tally.
//
// The gate adds each entry that it applies, even if the entry is too late for its window. So these totals are as exact
// as the totals of the whole job, while the time series may lack what has arrived too late. They do not have the
// requests that a lost worker has not reported.
package measured

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Rule tells the workers of one workflow which of its requests are measured.
type Rule struct {
	// WarmUp is the elapsed time of the workflow's plan at which the job's warm-up ends.
	WarmUp time.Duration
}

// Fields implements wire.Message.
func (r *Rule) Fields(c *wire.Coder) { c.Duration(1, &r.WarmUp) }

// Applied is the Rule of a workflow.
type Applied struct {
	Workflow string
	Rule
}

// Fields implements wire.Message.
func (a *Applied) Fields(c *wire.Coder) {
	a.Rule.Fields(c)
	c.String(2, &a.Workflow)
}

// Totals are the sums of a job's entries after its warm-up. An entry is divided if its worker has separated the
// measured requests from the warm-up's requests. Totals are immutable, so any task may read them.
type Totals struct {
	WarmUp, Window time.Duration
	Parts          []Part
	Waiting        []Waiting // one for each stream that has slow requests in flight
	Rules          []Applied // one for each workflow that has started; only in a result
	// Inexact means that Parts may lack requests that came after the warm-up. An undivided entry is left out if any of
	// its windows is in the warm-up. That loses such requests if the entry spans the end of the warm-up, or if the
	// warm-up later turns out to have begun, and so ended, earlier.
	Inexact bool

	Entries uint64 // number of entries so far, including the warm-up's
	Begin   int64  // the job's first window
	LeftOut int64  // number of windows from Begin to the last undivided entry that was left out
	Divided uint64 // number of entries from which the worker has separated the warm-up by a Rule
	Settled int64  // no request of the warm-up has ended in this window or later; 0 if none has ended at all
}

// Part is what was measured of one workflow in one datacenter.
type Part struct {
	Datacenter, Workflow string
	First, Last          int64       // the first and the last window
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
	c.Uint64(8, &t.Divided)
	c.Int64(9, &t.Settled)
	wire.List(c, 10, &t.Waiting)
	wire.List(c, 11, &t.Rules)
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

// With returns the totals after further entries. It keeps no reference to the entries.
func (t *Totals) With(entries []*stats.Entry) *Totals {
	next := *t
	next.Parts = slices.Clone(t.Parts)
	next.Waiting = slices.Clone(t.Waiting)
	isShared := slices.Repeat([]bool{true}, len(t.Parts)) // whether a part still shares memory with t
	for _, e := range entries {
		if !next.isMeasured(e) {
			continue
		}
		next.updateWaiting(e)
		first := max(e.K-int64(e.Span), next.Begin+Windows(t.WarmUp, t.Window))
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
		part := &stats.Tally{
			Counts: e.Delta, Measures: e.Measures, Causes: e.Causes, Steps: e.Steps, Requests: e.Requests,
		}
		if e.Measured != nil {
			if e.Measured.InRequests().Counts.Sent() < part.InRequests().Counts.Sent() {
				next.Settled = max(next.Settled, e.K+1)
			}
			part = e.Measured
		}
		p.Tally.Merge(part)
	}
	return &next
}

// WarmUpByPlan reports whether all requests were assigned to the warm-up by their planned starts. Otherwise only the
// window in which a request has ended is known, as in the ledgers of early releases.
func (t *Totals) WarmUpByPlan() bool { return t.Divided == t.Entries }

// isMeasured counts an entry, and reports whether it is to be added: its worker has divided it, or all of its windows
// are after the warm-up. An entry covers the windows from e.K-e.Span to e.K.
func (t *Totals) isMeasured(e *stats.Entry) bool {
	first, warming := e.K-int64(e.Span), Windows(t.WarmUp, t.Window)
	if t.Entries == 0 {
		t.Begin = first
	} else if first < t.Begin {
		if t.LeftOut > 0 {
			t.LeftOut += t.Begin - first
		}
		t.Begin = first
	}
	t.Entries++
	if e.Divided {
		t.Divided++
	}
	if warming == 0 {
		return true
	}
	isAfter := e.Divided || first-t.Begin >= warming
	if !isAfter {
		t.LeftOut = max(t.LeftOut, e.K-t.Begin+1)
	}
	t.Inexact = t.LeftOut > warming
	return isAfter
}

// Span returns for how long the parts have had load after the warm-up.
func (t *Totals) Span() time.Duration {
	if len(t.Parts) == 0 {
		return 0
	}
	first, last := t.Parts[0].First, t.Parts[0].Last
	for i := range t.Parts {
		first, last = min(first, t.Parts[i].First), max(last, t.Parts[i].Last)
	}
	// The load begins within the first window and ends within the last, so these two count as one.
	return time.Duration(max(last-first, 0)) * t.Window
}
