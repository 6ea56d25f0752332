package series

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
)

// Idle returns for how long no workflow ran because a dependent one was still to be started, without the first part of
// the job. No load was due in this time, so Span leaves it out.
func (r *Recorder) Idle(without time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	begin, end := r.due("", true)
	return r.idle(max(begin, without), end)
}

// StartDelay returns by how much late starts may have lengthened the Span of a workflow, or of all for "". A workflow
// is due with the first load, and a dependent one as soon as the last workflow before it has ended. All workers of a
// workflow are due together.
func (r *Recorder) StartDelay(workflow string) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	var sum time.Duration
	for name := range r.started {
		// The span of one workflow is its plan, unless its iterations send beyond that.
		if workflow == "" && len(r.config.Later) > 0 || r.iterate[name] && (workflow == "" || workflow == name) {
			sum += r.lateWorker(name)
		}
	}
	if workflow != "" {
		return sum
	}
	_, over := r.overrun()
	var waits time.Duration
	for _, name := range r.config.Later {
		first, started := r.started[name]
		if !started || slices.Contains(r.startLost, name) {
			continue
		}
		wait := r.since(first)
		for other := range r.started {
			_, to, _ := r.dueIn(other, true)
			if ended := r.endOf(other) - r.config.Window; ended > to || r.config.Plans[other].Closed {
				to = ended // Users end before their plan if their last pause would outlast it.
			}
			// The end of a workflow is an estimate, and may lie a little after the start of the next one.
			if r.started[other] < first && to <= r.since(first)+startTolerance+r.config.Window {
				wait = min(wait, r.since(first)-to)
			}
		}
		if wait > startTolerance+r.config.Window && wait < r.since(first) {
			waits += wait
		}
	}
	return sum + over + max(0, waits-r.idle(r.due("", true)))
}

// lateWorker returns for how long arrivals of a workflow were still sent after the end of its plan, because one of its
// workers has started later than the others. That is 0 within startTolerance. A slow target delays no arrival.
func (r *Recorder) lateWorker(workflow string) time.Duration {
	// Iterations begin with the step that sends most, and stops first. A step that users take only once sends less.
	last, most := r.sending[workflow], uint64(1)
	for at, a := range r.steps {
		if at.workflow == workflow && (a.sent > most || a.sent == most && a.last < last) {
			last, most = a.last, a.sent
		}
	}
	plan, known := r.config.Plans[workflow]
	over := r.since(last) - r.since(r.started[workflow]) - plan.Duration
	if known && last > 0 && over > startTolerance {
		return over + r.config.Window
	}
	return 0
}

// dueBetween returns for how long load was due from begin to end.
func (r *Recorder) dueBetween(begin, end time.Duration) time.Duration {
	return max(0, end-begin-r.idle(begin, end))
}

// idle returns for how long the job has waited for the start of a dependent workflow, from begin to end. A workflow is
// busy until its plan and its last window have ended, so its pauses and its lost load are never idle time.
func (r *Recorder) idle(begin, end time.Duration) (sum time.Duration) {
	if len(r.config.Later) == 0 || r.table == nil {
		return 0
	}
	// A workflow without predecessors is due from the beginning, so nothing is idle until all of these have started.
	var busyUntil time.Duration
	for _, name := range slices.Concat(slices.Collect(maps.Keys(r.config.Plans)), r.startLost) {
		if slices.Contains(r.config.Later, name) && !slices.Contains(r.startLost, name) {
			continue
		}
		first, started := r.started[name]
		if !started {
			return 0
		}
		busyUntil = max(busyUntil, r.since(first))
	}
	byStart := func(a, b string) int { return cmp.Compare(r.started[a], r.started[b]) }
	for _, name := range slices.SortedFunc(maps.Keys(r.started), byStart) {
		from, to, _ := r.dueIn(name, true)
		// The times are exact to one window, so a shorter gap may be none.
		if slices.Contains(r.config.Later, name) && from-busyUntil > r.config.Window && from <= end {
			sum += max(0, from-max(busyUntil, begin))
		}
		busyUntil = max(busyUntil, to, r.endOf(name)-r.config.Window)
	}
	return sum
}

// endOf returns when the last window of a workflow ends, since the begin of the first. Windows of which only the counts
// are left may be of any workflow, until the gate's totals tell the last window of each.
func (r *Recorder) endOf(workflow string) time.Duration {
	last := r.last[workflow]
	if !r.hasAllEnds {
		last = max(last, r.last[""])
	}
	return min(r.since(last+1), r.newest())
}

// BeginsLate reports whether the job's load has begun before the first window, whose entries then cover several.
func (r *Recorder) BeginsLate(totals *measured.Totals) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return totals != nil && totals.Entries > 0 && r.table != nil && totals.Begin < r.table.first
}

// noteMissing records when workflows ran although no window shows it, so that this is not taken for idle time.
func (r *Recorder) noteMissing(result *protocol.JobResult) {
	for _, l := range result.Lost {
		if l.Last == 0 {
			r.startLost = append(r.startLost, l.Stream.Workflow)
		}
		if l.Next == "" {
			r.last[l.Stream.Workflow] = r.table.first + r.length()
		}
	}
	if result.Measured == nil {
		return
	}
	r.hasAllEnds, r.rules = result.State.Terminal() && result.Measured.ByPlan(), result.Measured.Rules
	for i := range result.Measured.Parts { // They include the entries that came too late for their windows.
		p := &result.Measured.Parts[i]
		r.last[p.Workflow] = max(r.last[p.Workflow], p.Last)
		first, known := r.started[p.Workflow]
		if slices.Contains(r.config.Later, p.Workflow) && (!known || p.First < first) {
			r.started[p.Workflow] = max(p.First, r.table.first)
		}
	}
}
