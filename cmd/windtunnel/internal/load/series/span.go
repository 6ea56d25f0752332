package series

import (
	"math"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// Span returns for how long requests were due so far in a workflow, without the first part of the job; "" stands for
// all workflows.
func (r *Recorder) Span(workflow string, without time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	begin, end := r.due(workflow, true)
	return max(0, end-max(begin, without))
}

// IterationSpan returns for how long iterations were due so far.
func (r *Recorder) IterationSpan() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	begin, end := r.due("", false)
	return end - begin
}

// due returns when arrivals were due in a workflow, or in all, since the begin of the first window. With requests, it
// includes those that iterations send after the last one has begun.
func (r *Recorder) due(workflow string, requests bool) (begin, end time.Duration) {
	if r.table == nil {
		return 0, 0
	}
	r.updateDelays()
	begin = math.MaxInt64
	for name, first := range r.started {
		if workflow != "" && name != workflow || name == "" && len(r.started) > 1 {
			continue // windows of which only the counts are left name no workflow, and have no plan
		}
		from, to := r.since(first), time.Duration(r.length())*r.config.Window
		if plan, known := r.config.Plans[name]; known {
			if !r.completed { // the last window does not say how much of the first one had load
				from += r.delays[name]
			}
			due := from + plan.Duration
			if stopped, known := r.stopped[name]; known {
				due = from + stopped
			}
			if !r.completed || plan.Iterations > 0 {
				due = min(to, due)
			}
			if requests && r.iterate[name] { // the first and the last window have load for one window together
				due = max(due, from+to-r.since(first)-r.config.Window)
			}
			to = due // the last windows may be missing, because nothing ended in them
		}
		begin, end = min(begin, from), max(end, to)
	}
	return begin, end
}

// stoppedAfter returns for how long arrivals were due in the workflows that were stopped early. Windows cannot tell that:
// the load ends at any moment of the last one. It is not known for users, or if arrivals are not accounted for.
func stoppedAfter(result *protocol.JobResult, plans map[place]load.Plan) delays {
	all := delays{}
	for i := range result.Workflows {
		w := &result.Workflows[i]
		plan, known := plans[place{workflow: w.Workflow}]
		if rest := w.Totals.NotSent[stats.Cancelled]; known && rest > 0 && w.Totals.Planned() == plan.Arrivals() {
			all[w.Workflow] = plan.At(plan.Arrivals() - rest)
		}
	}
	return all
}

// since returns when a window begins, since the begin of the first.
func (r *Recorder) since(k int64) time.Duration {
	return time.Duration(k-r.table.first) * r.config.Window
}

// Rate returns how many requests a second were sent in the windows so far. While a job runs, its totals are newer than
// these, and belong to a longer time.
func (r *Recorder) Rate() float64 {
	return r.perSecond(func(c stats.Counts) uint64 { return max(c.Started, c.Sent()) })
}

// Throughput returns how many requests a second were answered while load was due. A target that is too slow for the
// load answers the rest later.
func (r *Recorder) Throughput() float64 { return r.perSecond(stats.Counts.Answered) }

// perSecond returns a count of the requests while load was due, per second.
func (r *Recorder) perSecond(count func(stats.Counts) uint64) float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	begin, end := r.due("", true)
	if end <= begin {
		return 0
	}
	var sum stats.Counts // it fits: the gate has added the same
	for i, c := range r.table.lines[place{}] {
		if r.since(r.table.first+int64(i)*r.table.width) < end {
			sum, _ = sum.Add(c.counts)
		}
	}
	for i := range r.recent {
		if r.since(r.recent[i].K) < end {
			sum, _ = sum.Add(r.recent[i].Requests())
		}
	}
	return float64(count(sum)) / (end - begin).Seconds()
}

// startTolerance is how much later than others a workflow may start and still be on time: managers and workers take a
// moment.
const startTolerance = time.Second

// OnTime returns the planned length of the load as a share of its real one: less than 1 if workflows that were planned
// at the same time had to wait for each other.
func (r *Recorder) OnTime() float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	planned, begin, end := time.Duration(0), time.Duration(math.MaxInt64), time.Duration(0)
	for name, plan := range r.config.Plans {
		first, started := r.started[name]
		if !started || slices.Contains(r.config.Later, name) {
			continue
		}
		from := r.since(first)
		planned, begin, end = max(planned, plan.Duration), min(begin, from), max(end, from+plan.Duration)
	}
	if took := end - begin - startTolerance; took > planned && planned > 0 {
		return float64(planned) / float64(took)
	}
	return 1
}
