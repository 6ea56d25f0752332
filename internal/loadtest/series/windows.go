package series

import (
	"math"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
)

// This file aligns the plans with the windows. All times are since the start of the first window. The maps started,
// last and lastSend of a Recorder have, by workflow, the index of its first window, of its last window, and of the last
// window in which it has sent a request.

// loadEnd returns when the last arrival of any workflow was due. With tail, it is when the last request was sent.
func (r *Recorder) loadEnd(tail bool) (end time.Duration) {
	r.updateDelays()
	for _, name := range r.workflows("") {
		end = max(end, r.windowStart(r.started[name])+r.delay(name)+r.elapsed(name, tail))
	}
	return end
}

// delay returns how long after the start of its first window the load of a workflow has started.
func (r *Recorder) delay(workflow string) time.Duration {
	if delay, known := r.delays[workflow]; known {
		return delay
	}
	if _, known := r.config.Plans[workflow]; known {
		return r.config.Window / 2 // The delay is not known, so assume the middle of the window.
	}
	return 0
}

// elapsed returns how much of a workflow's plan has run. With tail, it adds the time in which the last iterations were
// still sending.
func (r *Recorder) elapsed(workflow string, tail bool) time.Duration {
	from := r.windowStart(r.started[workflow])
	plan, known := r.config.Plans[workflow]
	if !known {
		return r.endOf(workflow) - from
	}
	length := plan.Duration // the last windows may be missing, because nothing ended in them
	if plan.Iterations > 0 {
		length = min(length, r.endOf(workflow)-from)
	}
	stopped, isStopped := r.stoppedAt(workflow)
	if isStopped {
		length = stopped
	}
	if tail && r.hasIterations[workflow] {
		// The first and the last window are only partly loaded.
		last := r.endOf(workflow) - r.config.Window
		// A worker that lags also reports a pause late.
		if sent := max(r.lastSend[workflow], r.lastSend[""]); sent > 0 {
			last = min(last, r.windowStart(sent))
		}
		length = max(length, last-from)
	}
	if !isStopped && !r.isWhole(workflow) {
		return min(length, r.newest()-from-r.delay(workflow))
	}
	return length
}

// stoppedAt returns for how long a workflow had load, if it was stopped early and that is known.
func (r *Recorder) stoppedAt(workflow string) (elapsed time.Duration, known bool) {
	elapsed, known = r.stopped[workflow]
	if !known || r.lastSend[workflow] == 0 {
		return 0, false
	}
	// Requests that wait for a connection are cancelled, too. Then more requests were due than were sent.
	last := r.windowStart(r.lastSend[workflow]) - r.windowStart(r.started[workflow]) - r.delays[workflow]
	if elapsed <= last {
		elapsed = last + r.config.Window/2
	}
	return elapsed, true
}

// isWhole reports whether a workflow has run to the end of its plan, which may be later than its last window.
func (r *Recorder) isWhole(workflow string) bool {
	return r.completed || slices.Contains(r.whole, workflow)
}

// wholeWorkflows returns the workflows that have completed, or have sent all their arrivals before a stop came.
// Nothing has stopped a PARTIAL job, so all of its plans were due.
func wholeWorkflows(result *protocol.JobResult, plans map[place]load.Plan) (names []string) {
	for i := range result.Workflows {
		w := &result.Workflows[i]
		plan, known := plans[place{workflow: w.Workflow}]
		if w.State == protocol.EndCompleted || result.State == protocol.JobPartial ||
			known && !plan.Closed && w.Totals.Sent() == plan.Arrivals() {
			names = append(names, w.Workflow)
		}
	}
	return names
}

// newest returns when the newest window ends, since the start of the first window.
func (r *Recorder) newest() time.Duration { return time.Duration(r.length()) * r.config.Window }

// seriesEnd returns when the series ends, since the start of the first window. Load can end at any moment of its last
// window. If the rest of that window were included, the last point would show too low a rate.
func (r *Recorder) seriesEnd() time.Duration {
	end := r.loadEnd(false)
	switch rest := r.newest() - end; {
	case r.stopped == nil || rest < 0 || rest >= r.config.Window:
		return r.newest()
	case rest == 0 && !r.completed && len(r.stopped) == 0: // the exact end is unknown, as in a closed model
		return end - r.config.Window/2
	}
	return end
}

// stoppedAfter returns for how long arrivals were due in the workflows that were stopped early. Windows cannot tell
// that, because the load can end at any moment of the last window. The time is not known in a closed model (a plan with
// users), or if some arrivals are not accounted for.
func stoppedAfter(result *protocol.JobResult, plans map[place]load.Plan) delays {
	all := delays{}
	if result.State == protocol.JobCompleted {
		return all
	}
	for i := range result.Workflows {
		w := &result.Workflows[i]
		plan, known := plans[place{workflow: w.Workflow}]
		if rest := w.Totals.NotSent[stats.Cancelled]; known && rest > 0 && w.Totals.Planned() == plan.Arrivals() {
			all[w.Workflow] = plan.At(plan.Arrivals() - rest)
		}
	}
	return all
}

// windowStart returns when window k begins, since the start of the first window.
func (r *Recorder) windowStart(k int64) time.Duration {
	return time.Duration(k-r.table.first) * r.config.Window
}

// lateWorker returns for how long arrivals of a workflow were still sent after the end of its plan, because one of its
// workers has started later than the others. That is 0 within startTolerance. A slow target delays no arrival.
func (r *Recorder) lateWorker(workflow string) time.Duration {
	// Find the first step of the iterations: the most iterations reach it and, among equals, it stops first. A step
	// that users take only once has fewer.
	last, most := r.lastSend[workflow], uint64(1)
	for at, a := range r.steps {
		if at.workflow == workflow && (a.runs() > most || a.runs() == most && a.last < last) {
			last, most = a.last, a.runs()
		}
	}
	plan, known := r.config.Plans[workflow]
	over := r.windowStart(last) - r.windowStart(r.started[workflow]) - plan.Duration
	if known && last > 0 && over > startTolerance {
		return over + r.config.Window
	}
	return 0
}

// endOf returns when the last window of a workflow ends, since the start of the first window. The windows of dropped
// pushes have only total counts, so they may belong to any workflow, until the gate's totals tell the last window of
// each workflow.
func (r *Recorder) endOf(workflow string) time.Duration {
	last := r.last[workflow]
	if !r.hasAllEnds {
		last = max(last, r.last[""])
	}
	return min(r.windowStart(last+1), r.newest())
}

// MissesStartOfLoad reports whether the job's load has begun before the first window. The entries of that window then
// cover several windows.
func (r *Recorder) MissesStartOfLoad(totals *measured.Totals) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return totals != nil && totals.Entries > 0 && r.table != nil && totals.Begin < r.table.first
}

// noteMissing reads from the gate's totals when each workflow has run. Unlike the windows, the totals include the
// entries that came too late for their windows.
func (r *Recorder) noteMissing(result *protocol.JobResult) {
	totals := result.Measured
	if totals == nil {
		return
	}
	r.hasAllEnds = result.State.Terminal() && totals.WarmUpByPlan()
	if totals.WarmUpByPlan() {
		r.warmUpRules, r.rulesWarmUp = totals.Rules, totals.WarmUp
	}
	for i := range totals.Parts {
		p := &totals.Parts[i]
		r.last[p.Workflow] = max(r.last[p.Workflow], p.Last)
		if first, known := r.started[p.Workflow]; !known || p.First < first {
			r.started[p.Workflow] = max(p.First, r.table.first)
		}
	}
}

// WarmUpEnd returns the time from which the requests of any workflow are measured.
func (r *Recorder) WarmUpEnd(warmUp time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	end := time.Duration(math.MaxInt64)
	for _, name := range r.workflows("") {
		if own := r.warmUpOf(name, warmUp); own < r.elapsed(name, true) {
			end = min(end, r.windowStart(r.started[name])+r.delay(name)+own)
		}
	}
	if end == math.MaxInt64 {
		return warmUp
	}
	return end
}
