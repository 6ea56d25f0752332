package series

import (
	"cmp"
	"maps"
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
	return r.dueBetween(max(begin, without), end)
}

// JointSpan returns for how long requests were due in any of some workflows, given the span of each. The spans of
// workflows that have run one after the other add up, and those of simultaneous ones do not.
func (r *Recorder) JointSpan(spans map[string]time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.jointSpan(spans)
}

func (r *Recorder) jointSpan(spans map[string]time.Duration) (sum time.Duration) {
	ends := map[string]time.Duration{}
	for name := range spans {
		_, ends[name] = r.due(name, false)
	}
	end, countedFrom := time.Duration(math.MaxInt64), time.Duration(math.MaxInt64)
	lastFirst := func(a, b string) int { return cmp.Compare(ends[b], ends[a]) }
	for _, name := range slices.SortedFunc(maps.Keys(ends), lastFirst) {
		if end-ends[name] > r.config.Window { // The times are exact to one window, so closer ends count as the same.
			end = ends[name]
		}
		begin := end - spans[name]
		sum, countedFrom = sum+max(0, min(end, countedFrom)-begin), min(countedFrom, begin)
	}
	return sum
}

// IterationSpan returns for how long iterations were due so far, without the first part of the job's load.
func (r *Recorder) IterationSpan(without time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	begin, end := r.due("", false)
	return r.dueBetween(begin+without, end)
}

// due returns the period in which arrivals were due in a workflow, or in all, relative to the start of the first
// window. If requests is set, the period includes the requests that are sent after the last iteration has begun.
func (r *Recorder) due(workflow string, requests bool) (begin, end time.Duration) {
	if r.table == nil {
		return 0, 0
	}
	r.updateDelays()
	begin = math.MaxInt64
	shift := time.Duration(0)
	for name := range r.started {
		if workflow != "" && name != workflow || name == "" && len(r.started) > 1 {
			continue // windows of which only the counts are left name no workflow, and have no plan
		}
		from, to, delay := r.dueIn(name, requests)
		if !r.completed {
			from, to, delay = from+delay, to+delay, 0
			if _, isKnown := r.stoppedAt(name); !isKnown && !r.isWhole(name) {
				to = min(to, r.newest())
			}
		}
		begin = min(begin, from)
		if to > end || to == end && delay > shift {
			end, shift = to, delay
		}
	}
	// Delays are estimates. Shift both ends by the same delay, so that the differing delays of several workflows
	// cannot make a job longer than its plan.
	return begin + shift, end + shift
}

// dueIn returns the period in which a workflow's arrivals are due, assuming that its load starts exactly with its first
// window. delay is how much later the load has really started.
func (r *Recorder) dueIn(workflow string, requests bool) (from, to, delay time.Duration) {
	from, window := r.since(r.started[workflow]), r.config.Window
	plan, known := r.config.Plans[workflow]
	if !known {
		return from, r.endOf(workflow), 0
	}
	delay, known = r.delays[workflow]
	if !known {
		delay = window / 2
	}
	to = from + plan.Duration // the last windows may be missing, because nothing ended in them
	if plan.Iterations > 0 {
		to = min(to, r.endOf(workflow))
	}
	if stopped, known := r.stoppedAt(workflow); known {
		to = from + stopped
	}
	// Subtract one window, because the first and the last window are only partly loaded.
	if requests && r.iterate[workflow] {
		last := r.endOf(workflow) - window
		if sent := max(r.sending[workflow], r.sending[""]); sent > 0 { // A late worker also reports a pause late.
			last = min(last, r.since(sent))
		}
		to = max(to, last)
	}
	return from, to, delay
}

// stoppedAt returns for how long a workflow had load, if it was stopped early and that is known.
func (r *Recorder) stoppedAt(workflow string) (elapsed time.Duration, known bool) {
	elapsed, known = r.stopped[workflow]
	if !known || r.sending[workflow] == 0 {
		return 0, false
	}
	// Requests that wait for a connection are cancelled, too. Then more was due than was sent.
	if last := r.since(r.sending[workflow]) - r.since(r.started[workflow]) - r.delays[workflow]; elapsed <= last {
		elapsed = last + r.config.Window/2
	}
	return elapsed, true
}

// isWhole reports whether a workflow has run to the end of its plan, which may be later than its last window.
func (r *Recorder) isWhole(workflow string) bool {
	return r.completed || slices.Contains(r.whole, workflow)
}

// wholeWorkflows returns the workflows that have completed, or have sent all their arrivals before a stop came.
func wholeWorkflows(result *protocol.JobResult, plans map[place]load.Plan) (names []string) {
	for i := range result.Workflows {
		w := &result.Workflows[i]
		plan, known := plans[place{workflow: w.Workflow}]
		if w.State == protocol.EndCompleted || known && !plan.Closed && w.Totals.Sent() == plan.Arrivals() {
			names = append(names, w.Workflow)
		}
	}
	return names
}

// newest returns when the newest window ends, since the begin of the first.
func (r *Recorder) newest() time.Duration { return time.Duration(r.length()) * r.config.Window }

// seriesEnd returns when the series ends, since the begin of the first window. Load ends at any moment of its last
// window: with the rest of that window, the last point would show a lower rate than there was.
func (r *Recorder) seriesEnd() time.Duration {
	_, end := r.due("", false)
	switch rest := r.newest() - end; {
	case r.stopped == nil || rest < 0 || rest >= r.config.Window:
		return r.newest()
	case rest == 0 && !r.completed && len(r.stopped) == 0: // the moment is not known, as with users
		return end - r.config.Window/2
	}
	return end
}

// stoppedAfter returns for how long arrivals were due in the workflows that were stopped early. Windows cannot tell
// that: the load ends at any moment of the last one. It is not known for users, or if arrivals are not accounted for.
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

// since returns when a window begins, since the begin of the first.
func (r *Recorder) since(k int64) time.Duration {
	return time.Duration(k-r.table.first) * r.config.Window
}

// Rate returns how many requests a second were sent in the windows so far. While a job runs, its totals are newer than
// these, and belong to a longer time.
func (r *Recorder) Rate() float64 {
	return r.perSecond(func(c *cell) uint64 { return max(c.counts.Started, c.counts.Sent()) })
}

// Throughput returns how many requests a second were answered while load was due. A target that is too slow for the
// load answers the rest later.
func (r *Recorder) Throughput() float64 { return r.perSecond((*cell).responses) }

// perSecond returns a count of the requests while load was due, per second.
func (r *Recorder) perSecond(count func(*cell) uint64) float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	begin, end := r.due("", true)
	span := r.dueBetween(begin, end)
	if span == 0 {
		return 0
	}
	var sum cell
	add := func(c *cell) { sum.merge(&cell{counts: c.counts, unconnected: c.unconnected}) }
	for i := range r.table.lines[place{}] {
		if r.since(r.table.first+int64(i)*r.table.width) < end {
			add(&r.table.lines[place{}][i])
		}
	}
	for i := range r.recent {
		for k := range r.recent[i].Parts {
			if r.since(r.recent[i].K) < end {
				add(new(cellOf(&r.recent[i].Parts[k].Tally)))
			}
		}
	}
	return float64(count(&sum)) / span.Seconds()
}

// startTolerance is how much later than others a workflow may start and still be on time: managers and workers take a
// moment.
const startTolerance = time.Second

// OnTime returns the planned length of the load as a share of its real one: less than 1 if workflows that were planned
// at the same time had to wait for each other.
func (r *Recorder) OnTime() float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if planned, over := r.overrun(); over > 0 {
		return float64(planned) / float64(planned+over-startTolerance)
	}
	return 1
}

// overrun returns the planned length of the workflows without predecessors, and how much longer they have taken because
// they have not started together. That is 0 within startTolerance.
func (r *Recorder) overrun() (planned, over time.Duration) {
	begin, end := time.Duration(math.MaxInt64), time.Duration(0)
	for name, plan := range r.config.Plans {
		first, started := r.started[name]
		if !started || slices.Contains(r.config.Later, name) {
			continue
		}
		from := r.since(first)
		planned, begin, end = max(planned, plan.Duration), min(begin, from), max(end, from+plan.Duration)
	}
	if planned > 0 && end-begin > planned+startTolerance {
		return planned, end - begin - planned
	}
	return planned, 0
}

// WarmUpEnd returns from when on the requests of a workflow, or of any for "", are measured, if the workers leave out a
// warm-up by their plans. A workflow that starts late has all that the gate has left it of the warm-up.
func (r *Recorder) WarmUpEnd(workflow string, warmUp time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	first, earliest := time.Duration(math.MaxInt64), time.Duration(math.MaxInt64)
	for _, rule := range r.rules {
		if _, started := r.started[rule.Workflow]; started && cmp.Or(workflow, rule.Workflow) == rule.Workflow {
			from, to, _ := r.dueIn(rule.Workflow, true)
			first = min(first, from)
			if from+rule.WarmUp < to || workflow != "" {
				earliest = min(earliest, from+rule.WarmUp)
			}
		}
	}
	if earliest == math.MaxInt64 {
		workflow = ""
	} else {
		warmUp = earliest - first
	}
	begin, end := r.due(workflow, false)
	return min(begin, end) + warmUp
}
