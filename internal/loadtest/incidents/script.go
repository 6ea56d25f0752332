package incidents

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// Limits on the size of a script, chosen so that a run takes a fraction of a second.
const (
	maxDatacenters = 3
	maxWorkers     = 4 // per datacenter
	maxCores       = 4 // per worker
	maxWorkflows   = 4
	maxFaults      = 12
	maxRate        = 5                // arrivals a second, per worker and workflow
	maxQuiet       = 10 * time.Second // longest gap without an event or a fault
	maxLease       = 10 * time.Second
	maxOutage      = time.Minute // longest gap between events during a fault; exceeds the timeouts
)

// Script is an incident, the record of a real job and its faults, reduced to a size that the simulator can search.
type Script struct {
	Datacenters, Workers int
	Cores                uint32        // of each worker
	Durable              bool          // the gate has a ledger
	Lease                time.Duration // the lease of the leading gate; 0: there is only one gate

	Heartbeat, Dead, Grace, GateTimeout time.Duration // the managers' timeouts; see manager.Config

	Job    protocol.JobSpec // without datacenters; it uses the engine "scripted", which sends nothing
	Faults []Fault          // in order
	// Observed is the time at which a gate reported the job of the incident as unfinished. It is 0 if the job had
	// ended, or if its gate was lost.
	Observed time.Duration
	Notes    []string // how the script differs from the incident

	expected expectation
}

func (s *Script) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(s.Notes, text) {
		s.Notes = append(s.Notes, text)
	}
}

// Has reports whether the script has a kind of fault.
func (s *Script) Has(kind incident.Kind) bool {
	return slices.ContainsFunc(s.Faults, func(f Fault) bool { return f.Kind == kind })
}

// Script returns the incident, scaled down.
func (in *Incident) Script() *Script {
	s := &Script{}
	s.Faults = in.faults(s)
	model := s.chooseDatacenters(in.Record.Datacenters)
	s.limitFaults()
	s.Durable = in.Record.Durable || s.Has(incident.LedgerFailed)
	s.Lease = s.clamp("lease", in.Record.Lease, time.Second, maxLease)
	s.setTimeouts(withDefaults(model))
	workflows := s.limitWorkflows(in.Record.Workflows)
	s.scaleCores(model, workflows)
	s.assignWorkers(in, workflows)
	times := s.shortenTimes(in, workflows)
	reduced := s.setJob(in, workflows, times)
	s.expected = expectationOf(in, s, times, reduced)
	return s
}

// chooseDatacenters keeps up to maxDatacenters datacenters, preferring those whose faults come first. It returns the
// real datacenter whose settings all simulated datacenters copy.
func (s *Script) chooseDatacenters(all []incident.Datacenter) incident.Datacenter {
	var kept []int
	keep := func(i int) {
		if i >= 0 && len(kept) < maxDatacenters && !slices.Contains(kept, i) {
			kept = append(kept, i)
		}
	}
	for _, f := range s.Faults {
		keep(f.Datacenter)
	}
	for i := range all {
		keep(i)
	}
	model, before := all[kept[0]], len(s.Faults)
	slices.Sort(kept)
	s.Datacenters = len(kept)
	s.Faults = slices.DeleteFunc(s.Faults, func(f Fault) bool {
		return f.Datacenter >= 0 && !slices.Contains(kept, f.Datacenter)
	})
	for i := range s.Faults {
		s.Faults[i].Datacenter = max(slices.Index(kept, s.Faults[i].Datacenter), 0)
	}
	if len(kept) < len(all) {
		s.note("%d of %d datacenters (the others had %s)", len(kept), len(all),
			textfmt.Plural(before-len(s.Faults), "fault"))
	}
	if slices.ContainsFunc(all, func(d incident.Datacenter) bool {
		d.Name = model.Name
		return d != model
	}) {
		s.note("all datacenters like %s", results.OneLine(model.Name))
	}
	return model
}

// limitFaults cuts the list of faults to maxFaults. It first drops the faults that raise the backpressure level, and
// then faults from the middle of the list.
func (s *Script) limitFaults() {
	if len(s.Faults) > maxFaults {
		s.note("%d of %d faults", maxFaults, len(s.Faults))
	}
	for len(s.Faults) > maxFaults {
		i := slices.IndexFunc(s.Faults, Fault.IsLevel)
		if i < 0 {
			i = maxFaults / 2
		}
		s.Faults = slices.Delete(s.Faults, i, i+1)
	}
}

// withDefaults fills in the timeouts that a stored record lacks.
func withDefaults(d incident.Datacenter) incident.Datacenter {
	c, ms := manager.DefaultConfig(), incident.MillisOf
	if d.Dead == 0 {
		d.Dead, d.Grace = ms(c.Dead), ms(c.Grace)
	}
	d.Heartbeat, d.GateTimeout = cmp.Or(d.Heartbeat, ms(c.Heartbeat)), cmp.Or(d.GateTimeout, ms(c.GateTimeout))
	return d
}

// clamp limits a setting to the range from low to high, outside of which the simulation's checks of durations would not
// hold. It leaves 0 unchanged, because 0 selects the default.
func (s *Script) clamp(name string, setting incident.Millis, low, high time.Duration) time.Duration {
	if setting == 0 {
		return 0
	}
	d := min(max(setting.Duration(), low), high)
	if d != setting.Duration() {
		s.note("%s %v instead of %v", name, d, setting.Duration())
	}
	return d
}

func (s *Script) setTimeouts(d incident.Datacenter) {
	s.Heartbeat = s.clamp("heartbeat", d.Heartbeat, 250*time.Millisecond, time.Second)
	s.Dead = s.clamp("dead", d.Dead, max(3*s.Heartbeat, time.Second), 15*time.Second)
	s.Grace = s.clamp("grace", d.Grace, 0, 15*time.Second-s.Dead)
	s.GateTimeout = s.clamp("gate timeout", d.GateTimeout, 3*time.Second, 45*time.Second)
}

// limitWorkflows returns a copy of the workflows. If there are more than maxWorkflows, it merges them into a single
// workflow that ends when the last of them would.
func (s *Script) limitWorkflows(all []incident.Workflow) []incident.Workflow {
	if len(all) <= maxWorkflows {
		return slices.Clone(all)
	}
	s.note("one workflow instead of %d", len(all))
	one := incident.Workflow{Duration: incident.MillisOf(slices.Max(plannedEnds(all)))}
	for _, w := range all {
		one.Arrivals, one.Users, one.Cores = one.Arrivals+w.Arrivals, one.Users+w.Users, max(one.Cores, w.Cores)
	}
	for i := range s.Faults {
		s.Faults[i].Workflow = 0
	}
	return []incident.Workflow{one}
}

// scaleCores sizes the datacenters, and gives each workflow about the share of the cores that it had in the incident.
func (s *Script) scaleCores(d incident.Datacenter, workflows []incident.Workflow) {
	if d.Cores == 0 {
		for _, w := range workflows {
			d.Cores += w.Cores
		}
		s.note("enough cores for the job, although %s reported none", results.OneLine(d.Name))
	}
	workers, cores := uint64(cmp.Or(d.Workers, d.Cores)), uint64(d.Cores)
	s.Workers, s.Cores = int(min(workers, maxWorkers)), uint32(min((cores+workers-1)/workers, maxCores))
	total := uint32(s.Workers) * s.Cores
	if total != d.Cores || uint32(s.Workers) != d.Workers {
		s.note("%s of %s in each datacenter", textfmt.Plural(s.Workers, "worker"), textfmt.Plural(int(s.Cores), "core"))
	}
	for i, w := range workflows {
		if w.Cores > d.Cores {
			workflows[i].Cores = total + 1
		} else if total < d.Cores {
			spread := min(w.Cores, uint32(s.Workers), total/uint32(len(workflows)))
			workflows[i].Cores = max(uint32(uint64(w.Cores)*uint64(total)/cores), spread, 1)
		}
	}
}

// assignWorkers moves each fault of a worker from its real shard to a simulated shard. Faults on different real shards
// get different simulated shards, as long as there are enough. If a successor continued the load in the real job, a
// simulated successor needs a worker too. So the loss of a datacenter's last worker is made temporary, unless the
// record says when the datacenter had no workers.
func (s *Script) assignWorkers(in *Incident, workflows []incident.Workflow) {
	shards := make([][]int, s.Datacenters)
	var lost [maxDatacenters]int
	for i := range s.Faults {
		f := &s.Faults[i]
		if !f.OfWorker() || f.OfIdleWorkers() {
			continue
		}
		seen := shards[f.Datacenter]
		if !slices.Contains(seen, f.Shard) {
			seen = append(seen, f.Shard)
			shards[f.Datacenter] = seen
		}
		f.Shard = (seen[0] + slices.Index(seen, f.Shard)) % min(s.Workers, int(workflows[f.Workflow].Cores))
		emptied := func(o Fault) bool { return o.Kind == incident.NoWorkers && o.Datacenter == f.Datacenter }
		if f.Permanent && !slices.ContainsFunc(s.Faults, emptied) {
			lost[f.Datacenter]++
			f.Permanent = lost[f.Datacenter] < s.Workers || !in.hadSuccessor()
		}
	}
}

// shorten returns a function that maps times of the incident to times of the script. It keeps their order, and the
// distance of times that are close enough to interact.
func shorten(faults []Fault, points []time.Duration) func(time.Duration) time.Duration {
	points = append(slices.Clone(points), 0)
	for _, f := range faults {
		points = append(points, f.From, f.Until)
	}
	slices.Sort(points)
	return func(at time.Duration) time.Duration {
		short := at
		for i := 1; i < len(points) && points[i-1] < at; i++ {
			from, limit := points[i-1], maxQuiet
			if slices.ContainsFunc(faults, func(f Fault) bool {
				return !f.KeepsJobQueued() && f.From <= from && (from < f.Until || f.Permanent && !f.OfWorker())
			}) {
				limit = maxOutage
			} else if from > 0 {
				limit = 2 * maxQuiet // for the recovery from the last fault
			}
			short -= max(min(points[i], at)-from-limit, 0)
		}
		return short
	}
}

// timeline has the times of an incident before they are shortened. They count from Incident.origin, which is time 0 of
// the script.
type timeline struct {
	begin, end time.Duration   // when the planned load begins and ends
	ends       []time.Duration // when each workflow is planned to end
	observed   time.Duration   // when the job ended, or was seen unfinished
	faults     []Fault
	short      func(time.Duration) time.Duration // converts these to times of the script
}

// span returns how long a span of the incident is in the script.
func (t *timeline) span(from, until time.Duration) time.Duration {
	return t.short(until) - t.short(from)
}

// shortenTimes shortens the faults, and returns the times of the job.
func (s *Script) shortenTimes(in *Incident, workflows []incident.Workflow) *timeline {
	t := &timeline{
		ends: plannedEnds(workflows), observed: max(in.Elapsed.Duration()-in.origin(), time.Millisecond),
		faults: slices.Clone(s.Faults),
	}
	if f, waited := in.queueFault(); waited {
		t.begin = f.Until
	}
	for i := range t.ends {
		t.ends[i] += t.begin
	}
	t.end = slices.Max(t.ends)
	points := slices.Clone(t.ends)
	if !in.state().Terminal() || t.observed < t.begin {
		points = append(points, min(t.observed, t.end))
	}
	t.short = shorten(t.faults, points)
	if !in.state().Terminal() && !s.Has(incident.GateLost) {
		s.Observed = t.short(t.observed)
	}
	if short := t.span(t.begin, t.end); short < t.end-t.begin {
		s.note("%s of load instead of %s", seconds(short), seconds(t.end-t.begin))
	}
	for i, f := range s.Faults {
		s.Faults[i].From, s.Faults[i].Until = t.short(f.From), t.short(f.Until)
		if f.KeepsJobQueued() {
			f.Until = min(f.Until, t.observed)
		}
		if lasts := t.span(f.From, f.Until); lasts < f.Until-f.From {
			s.note("%s for %s instead of %s", f.Kind, seconds(lasts), seconds(f.Until-f.From))
		}
	}
	return t
}

// setJob makes the job, and reports whether its rate is lower than the real job's.
func (s *Script) setJob(in *Incident, workflows []incident.Workflow, t *timeline) (reduced bool) {
	r, length := &in.Record, t.span(t.begin, t.end)
	margin := s.clamp("time from the load's end to the deadline", r.Deadline-incident.MillisOf(t.end-t.begin),
		-min(length, time.Minute)/2, 2*time.Minute)
	s.Job = protocol.JobSpec{
		Name: "incident", ShareTarget: true, LostWorkers: in.policy(), Windows: stats.DefaultConfig(),
		Deadline: max(length+margin+time.Millisecond, time.Second), Extensions: r.Extensions,
		Extension:  s.clamp("extension", r.Extension, time.Second, time.Minute),
		ResultWait: s.clamp("result wait", r.ResultWait, time.Second, time.Minute), Stuck: r.Stuck.Duration(),
	}
	s.Job.Windows.Size = s.clamp("window", cmp.Or(r.Window, usualWindow), 100*time.Millisecond, 2*time.Second)
	switch {
	case t.begin == 0:
	case r.Started == 0 && in.state() == protocol.JobTimeout:
		s.Job.QueueWait = max(t.short(t.observed), time.Second)
	default:
		s.Job.QueueWait = t.short(t.begin) + time.Minute
	}
	for i, w := range workflows {
		spec := protocol.WorkflowSpec{
			Name: workflowName(uint64(i)), Engine: "scripted", Cores: w.Cores,
			Target: load.Target{Method: "GET", URL: "http://target/", Timeout: 2 * time.Second},
		}
		for _, other := range w.After {
			spec.After = append(spec.After, workflowName(other))
		}
		plan, less := s.planOf(w, t.span(t.ends[i]-w.Duration.Duration(), t.ends[i]))
		spec.Plan, reduced = plan, reduced || less
		s.Job.Workflows = append(s.Job.Workflows, spec)
	}
	if reduced {
		s.note("at most %d requests a second for each shard", maxRate)
	}
	return reduced
}

func workflowName(i uint64) string { return "wf" + strconv.FormatUint(i+1, 10) }

// planOf returns a constant-rate plan for a workflow, and whether the plan has less load than the real workflow.
func (s *Script) planOf(w incident.Workflow, lasts time.Duration) (plan load.Plan, reduced bool) {
	shards := uint64(s.Datacenters * min(s.Workers, int(w.Cores)))
	if w.Users > 0 {
		users := min(w.Users, shards)
		return load.Plan{
			Closed: true, Duration: lasts, Stages: []load.Stage{{From: users, To: users, For: lasts}},
			Pause: time.Second / maxRate,
		}, true
	}
	rate, limit := float64(w.Arrivals)/w.Duration.Duration().Seconds(), float64(maxRate*shards)
	return load.Plan{Rate: load.PerSecond(max(uint64(min(rate, limit)), 1)), Duration: lasts}, rate > limit
}
