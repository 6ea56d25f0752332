package series

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
)

// startTolerance is how much later than planned a workflow may start and still be on time, since managers and workers
// need a moment to start it.
const startTolerance = time.Second

// Span is how long the load of some workflows was due after the warm-up. It is the denominator of their rate.
//
// It comes from the plans: a workflow is due from its first to its last stage with load, and starts when the workflows
// that it waits for have ended. Times in which none of the workflows is due do not count.
type Span struct {
	Length time.Duration
	// Late is the part of Length that late starts have added, as when workflows have waited for each other's cores.
	Late time.Duration
	// ByWindows is set if the duration comes from the windows, because a plan does not determine it. That is so for a
	// plan with a number of users, who send until their last iterations end.
	ByWindows bool
}

// Workflows returns the started workflows that have the given step. If no plan or window has that step, it returns all
// started workflows.
func (r *Recorder) Workflows(step string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if names := r.workflows(step); len(names) > 0 {
		return names
	}
	return r.workflows("")
}

func (r *Recorder) workflows(step string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.started)), func(name string) bool {
		_, hasSent := r.steps[place{workflow: name, step: step}]
		isPlanned := slices.ContainsFunc(r.config.Steps[name], func(s Step) bool { return s.Name == step })
		// The windows of dropped pushes have only total counts. They are recorded under the name "", which has no plan.
		return name == "" && len(r.started) > 1 || step != "" && !isPlanned && !hasSent
	})
}

// Span returns the span of the requests of some workflows so far. warmUp is the length of the job's warm-up, or 0.
func (r *Recorder) Span(workflows []string, warmUp time.Duration) Span {
	r.mu.Lock()
	defer r.mu.Unlock()
	// A workflow has a tail if its span lasts until its last request is sent, beyond the end of its plan. A Go function
	// may spread its requests in any way, so the plan does not tell which of them follow the warm-up. If a stored job
	// lacks Config.After, workflows with steps cannot be distinguished from functions.
	hasTail := func(name string) bool {
		isFunction := r.config.Steps[name] == nil
		return r.hasIterations[name] &&
			(r.config.Plans[name].Closed || isFunction && (warmUp > 0 || r.config.After == nil))
	}
	s := r.span(workflows, warmUp, hasTail)
	s.ByWindows = len(workflows) == 0
	for _, name := range workflows {
		if plan, known := r.config.Plans[name]; !known || plan.Iterations > 0 || hasTail(name) {
			// lateWorker is how long sending continued after the plan's end, because a worker had started late.
			s.ByWindows, s.Late = true, s.Late+r.lateWorker(name)
		}
	}
	return s
}

// IterationSpan returns for how long iterations were due so far.
func (r *Recorder) IterationSpan(warmUp time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	iterating := slices.DeleteFunc(r.workflows(""), func(name string) bool { return !r.hasIterations[name] })
	return r.span(iterating, warmUp, func(string) bool { return false }).Length
}

// SendingSpan returns for how long requests were sent so far, which includes the last iterations of any plan.
func (r *Recorder) SendingSpan(warmUp time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.sendingSpan(warmUp)
}

func (r *Recorder) sendingSpan(warmUp time.Duration) time.Duration {
	return r.span(r.workflows(""), warmUp, func(string) bool { return true }).Length
}

func (r *Recorder) span(workflows []string, warmUp time.Duration, hasTail func(workflow string) bool) Span {
	if r.table == nil {
		return Span{}
	}
	r.updateDelays()
	var planned, actual []period
	starts := map[string]time.Duration{}
	for _, name := range workflows {
		p := r.loadPeriod(name, hasTail(name))
		p.from = max(p.from, r.warmUpOf(name, warmUp))
		planned = append(planned, p.shiftedBy(r.plannedStart(name, starts)))
		actual = append(actual, p.shiftedBy(r.windowStart(r.started[name])))
	}
	length := union(planned)
	if late := union(actual) - length; late > startTolerance+r.config.Window {
		return Span{Length: length + late, Late: late}
	}
	return Span{Length: length}
}

// period is a time interval. It is empty unless to is later than from.
type period struct{ from, to time.Duration }

func (p period) shiftedBy(start time.Duration) period { return period{p.from + start, p.to + start} }

// union returns the total time that is covered by at least one of the periods.
func union(all []period) (sum time.Duration) {
	slices.SortFunc(all, func(a, b period) int { return cmp.Compare(a.from, b.from) })
	var counted time.Duration // sum covers all periods up to this time
	for _, p := range all {
		sum, counted = sum+max(p.to-max(p.from, counted), 0), max(counted, p.to)
	}
	return sum
}

// loadPeriod returns the part of a workflow's plan that has load and has run. With tail, it includes the time in which
// the last iterations were still sending.
func (r *Recorder) loadPeriod(workflow string, tail bool) period {
	plan, p := r.config.Plans[workflow], period{to: r.elapsed(workflow, tail)}
	setsRate := func(c load.Change) bool { return c.Action == load.SetRate }
	if len(plan.Stages) == 0 || slices.ContainsFunc(r.plans[place{workflow: workflow}].Changes, setsRate) {
		return p
	}
	var at, loadedUntil time.Duration
	for _, s := range plan.Stages {
		at += s.For
		if s.From > 0 || s.To > 0 {
			loadedUntil = at
		} else if loadedUntil == 0 {
			p.from = at
		}
	}
	if tail && r.hasIterations[workflow] {
		loadedUntil = max(loadedUntil, r.windowStart(r.lastSend[workflow])-r.windowStart(r.started[workflow]))
	}
	if loadedUntil < plan.Duration {
		p.to = min(p.to, loadedUntil)
	}
	return p
}

// plannedStart returns when a workflow starts if no workflow waits for the cluster. known caches the results so far.
func (r *Recorder) plannedStart(workflow string, known map[string]time.Duration) time.Duration {
	start, isKnown := known[workflow]
	if isKnown {
		return start
	}
	// Config.After maps a workflow to the workflows that it waits for. Without it, Config.Later only lists the
	// workflows that wait.
	if r.config.After == nil && slices.Contains(r.config.Later, workflow) {
		start = r.windowStart(r.started[workflow])
	}
	known[workflow] = start // ends a cycle in a damaged Config
	for _, before := range r.config.After[workflow] {
		if first, started := r.started[before]; started { // A workflow lasts until its last response.
			responded := r.endOf(before) - r.config.Window - r.windowStart(first) - r.lateWorker(before)
			start = max(start, r.plannedStart(before, known)+max(r.elapsed(before, false), responded))
		}
	}
	known[workflow] = start
	return start
}

// warmUpOf returns how much of a workflow's plan belongs to the job's warm-up. If the gate has not reported that, it is
// derived from the windows of the warm-up.
func (r *Recorder) warmUpOf(workflow string, warmUp time.Duration) time.Duration {
	i := slices.IndexFunc(r.warmUpRules, func(a measured.Applied) bool { return a.Workflow == workflow })
	if i >= 0 && warmUp == r.rulesWarmUp {
		return r.warmUpRules[i].WarmUp
	}
	begins := max(r.windowStart(r.started[workflow])+r.delay(workflow), 0) // An outage may have cost the first windows.
	return max(warmUp-begins, 0)
}

// Rate returns how many requests a second were sent in the windows so far. While a job runs, its totals are newer than
// the windows, and cover a longer time.
func (r *Recorder) Rate() float64 {
	return r.perSecond(func(c *cell) uint64 { return max(c.counts.Started, c.counts.Sent()) })
}

// Throughput returns how many requests a second got a response while load was due. A target that is too slow for the
// load responds to the rest later.
func (r *Recorder) Throughput() float64 { return r.perSecond((*cell).responses) }

// perSecond returns a count of the requests while load was due, per second.
func (r *Recorder) perSecond(count func(*cell) uint64) float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	span := r.sendingSpan(0)
	if span == 0 {
		return 0
	}
	end := r.loadEnd(true)
	var sum cell
	add := func(c *cell) { sum.merge(&cell{counts: c.counts, unconnected: c.unconnected}) }
	for i := range r.table.lines[place{}] {
		if r.windowStart(r.table.first+int64(i)*r.table.width) < end {
			add(&r.table.lines[place{}][i])
		}
	}
	for i := range r.recent {
		for k := range r.recent[i].Parts {
			if r.windowStart(r.recent[i].K) < end {
				add(new(cellOf(&r.recent[i].Parts[k].Tally)))
			}
		}
	}
	return float64(count(&sum)) / span.Seconds()
}
