package gate

import (
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/role"
	"github.com/windtunnel/windtunnel/core/stats"
)

// JobReport is what a gate knows of a job.
type JobReport struct {
	Name     string
	Status   protocol.JobStatus
	Measures stats.Measures // response times and delays so far
	// Totals is what was applied so far, by datacenter and workflow.
	Totals []stats.Total
	// Workflows are those of the job. Of their targets they have only the names and tags of steps.
	Workflows []protocol.WorkflowSpec
}

// Jobs returns the newest jobs that the gate keeps, at most limit, in the order of their acceptance. Any goroutine
// may call it. Its cost is proportional to the number of datacenters and workflows.
func (g *Gate) Jobs(limit int) []JobReport {
	t := g.leading()
	if t == nil {
		return nil
	}
	return t.reports(limit)
}

func (g *term) reports(limit int) []JobReport {
	g.mu.Lock()
	jobs := slices.Clone(g.order[max(0, len(g.order)-limit):])
	g.mu.Unlock()
	out := make([]JobReport, len(jobs))
	for i, j := range jobs {
		out[i] = j.report()
	}
	return out
}

// StandsBy says who leads in place of this gate, or that none does. It is empty while this one leads. Any goroutine may
// call it.
func (g *Gate) StandsBy() string {
	if g.election == nil || g.leading() != nil {
		return ""
	}
	return detailOf(g.standsBy())
}

// Ready returns nil if the gate leads and can accept jobs, or stands by to do so, and otherwise why not. Any goroutine
// may call it.
func (g *Gate) Ready() error {
	t := g.leading()
	switch {
	case g.env.Context().Err() != nil:
		return role.ErrStopping
	case t != nil && t.keeper != nil:
		return unwritten(t.keeper.failure())
	case t == nil:
		if err := g.election.failure.Load(); err != nil {
			return unwritten(*err)
		}
	}
	return nil
}

func unwritten(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("the ledger cannot be written: %w", err)
}

// Commits returns how often the gate has written to its ledger, also in vain, and how long that took in all. Any
// goroutine may call it.
func (g *Gate) Commits() (number uint64, took time.Duration) {
	w := &g.counters.commits
	return w.number.Load(), time.Duration(w.nanoseconds.Load())
}

// Ended returns how many jobs have ended at this gate since it started, by their last state. Any goroutine may call it.
func (g *Gate) Ended() map[protocol.JobState]uint64 {
	ended := map[protocol.JobState]uint64{}
	for state := protocol.JobCompleted; state.Known(); state++ {
		ended[state] = g.counters.ended[state].Load()
	}
	return ended
}

// MaxWait returns for how long the job that was submitted first, of those that have not started, has waited. Any
// goroutine may call it.
func (g *Gate) MaxWait() time.Duration {
	t := g.leading()
	if t == nil {
		return 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, j := range t.order {
		if j.status.Load().State < protocol.JobRunning {
			return t.env.Now().Sub(j.accepted)
		}
	}
	return 0
}

// States returns how many jobs the gate keeps, by state. Any goroutine may call it.
func (g *Gate) States() map[protocol.JobState]int {
	t := g.leading()
	if t == nil {
		return nil
	}
	return t.states()
}

func (g *term) states() map[protocol.JobState]int {
	g.mu.Lock()
	defer g.mu.Unlock()
	states := map[protocol.JobState]int{}
	for _, j := range g.order {
		states[j.status.Load().State]++
	}
	return states
}

// Job returns a job that the gate keeps. Any goroutine may call it.
func (g *Gate) Job(id string) (report JobReport, known bool) {
	t := g.leading()
	if t == nil {
		return report, false
	}
	j, known := t.find(id)
	if !known {
		return report, false
	}
	return j.report(), true
}

func (j *job) report() JobReport {
	report := JobReport{Name: j.spec.Name, Status: j.statusNow(), Totals: j.accounting.totals()}
	report.Workflows = j.outline
	for _, total := range report.Totals {
		requests := total.Tally.InRequests()
		report.Measures.Merge(&requests.Measures)
	}
	return report
}

// Results returns Config.Results.
func (g *Gate) Results() Results { return g.config.Results }

// EndedJob identifies a job that has ended.
type EndedJob struct {
	ID, Name, Owner string
	Age             time.Duration // since its acceptance
}

// EndedJobs returns the jobs that have ended and are still kept, in the order of their acceptance. Any goroutine may
// call it.
func (g *Gate) EndedJobs() (ended []EndedJob) {
	t := g.leading()
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, j := range t.order {
		if j.status.Load().State.Terminal() {
			ended = append(ended, EndedJob{j.id, j.spec.Name, j.owner, t.env.Now().Sub(j.accepted)})
		}
	}
	return ended
}

// DatacenterReport is what a gate knows of a datacenter.
type DatacenterReport struct {
	Name        string
	Manager     core.Address
	Cores, Free uint32 // of its workers, as the manager last reported; 0 while it is absent
	Leaving     bool   // it accepts no new work
}

// Datacenters returns the datacenters whose managers have registered, by name. Any goroutine may call it.
func (g *Gate) Datacenters() []DatacenterReport {
	t := g.leading()
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.members.reports(t.env.Now())
}

func (m *members) reports(now core.Instant) []DatacenterReport {
	out := make([]DatacenterReport, len(m.managers))
	for i, x := range m.managers {
		out[i] = DatacenterReport{x.datacenter, x.address, x.cores, x.free, x.leaving}
		if now > m.absentAfter(x) {
			out[i].Cores, out[i].Free = 0, 0
		}
	}
	return out
}

// Counters returns the counters of what the gate refused, gave up or received out of order.
func (g *Gate) Counters() []role.Counter { return g.counters.list() }

// totals returns what was applied in each datacenter and workflow.
func (a *accounting) totals() []stats.Total {
	a.lock.Lock()
	defer a.lock.Unlock()
	return a.collector.Totals()
}

// outlineOf returns workflows without their requests, which take memory and may contain secrets.
func outlineOf(workflows []protocol.WorkflowSpec) []protocol.WorkflowSpec {
	outline := slices.Clone(workflows)
	for i := range outline {
		outline[i].Target = load.Target{}
		if iteration := workflows[i].Target.Iteration; iteration != nil {
			outline[i].Target.Iteration = &load.Iteration{}
			for _, step := range iteration.Steps {
				outline[i].Target.Iteration.Steps = append(outline[i].Target.Iteration.Steps,
					load.Step{Name: step.Name, Tags: step.Tags})
			}
		}
	}
	return outline
}
