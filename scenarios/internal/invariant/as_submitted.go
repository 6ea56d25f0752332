package invariant

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/model"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// asSubmitted compares what the gate reports about each job with the client's submission and the response to it. Other
// invariants trust the gate's reports: a check of the queue's order would pass if the gate had lost a job's priority.
//
// A job has the priority, datacenters, limits and targets of its specification, and belongs to who submitted it.
// Workflows do not run for longer than the job's deadline, with the extensions that the gate has granted. Time in which
// the job only waits in the queue does not count.
type asSubmitted struct {
	timing
	audit *Audit
	jobs  orderedMap[string, statedJob]
}

// submittedJob is a job as its client knows it.
type submittedJob struct {
	job    string
	client string
	spec   protocol.JobSpec
}

// statedJob is what the gate and the workers report about a job in their facts.
type statedJob struct {
	job        string
	planned    *fact.Planned
	queued     *fact.StartQueued
	shared     *bool     // whether the job shares its targets; nil until it has taken a target
	running    int       // the number of running workflows
	load       stopwatch // restarts when a first attempt begins its load; zero while no workflow runs
	extensions uint32
	took       time.Duration // the longest reading of the stopwatch load, without the gate's delays
	state      protocol.JobState
}

func newAsSubmitted(a *Audit) check.Invariant { return &asSubmitted{timing: a.timing(), audit: a} }

// Name implements check.Invariant.
func (c *asSubmitted) Name() string { return AsSubmitted }

// Observe implements check.Invariant.
func (c *asSubmitted) Observe(o check.Observation) error {
	switch f := o.Event.(type) {
	case fact.Planned:
		c.job(f.Job).planned = &f
	case fact.StartQueued:
		c.job(f.Job).queued = &f
	case fact.StartBegan:
		c.job(f.Job).queued = &fact.StartQueued{
			Job: f.Job, Priority: f.Priority, Order: f.Order, Owner: f.Owner, Datacenters: f.Datacenters,
		}
	case fact.TargetTaken:
		c.job(f.Job).shared = &f.Shared
	case fact.LoadAccepted:
		if j := c.job(f.Stream.Job); f.Stream.Attempt == 1 && j.running > 0 {
			j.load = c.startStopwatch(topo.Gate, o.At)
		}
	case fact.WorkflowMoved:
		c.workflowMoved(c.job(f.Job), f, o.At)
	case fact.Extended:
		c.job(f.Job).extensions++
	case fact.State:
		if j := c.job(f.Job); f.To.Terminal() {
			j.state = f.To
			c.stopLoad(j, o.At)
		}
	default:
		return errIgnored
	}
	return nil
}

func (c *asSubmitted) workflowMoved(j *statedJob, f fact.WorkflowMoved, at time.Duration) {
	if f.To == protocol.WorkflowRunning {
		j.running++
	}
	if f.From == protocol.WorkflowRunning {
		j.running--
		if j.running == 0 {
			c.stopLoad(j, at)
		}
	}
}

// stopLoad records how long the workflows of a job ran, once the last of them has stopped.
func (c *asSubmitted) stopLoad(j *statedJob, at time.Duration) {
	if c.canMeasure() && j.load.at > 0 {
		j.took = max(j.took, c.netElapsed(j.load, topo.Gate, at))
	}
	j.load = stopwatch{}
}

func (c *asSubmitted) job(id string) *statedJob {
	j := c.jobs.get(id)
	j.job = id
	return j
}

// End implements check.Invariant. The comparison waits until the end, when all clients have their responses.
func (c *asSubmitted) End() error {
	all := c.audit.allSubmissions()
	for i := range all {
		j := c.jobs.find(all[i].job)
		if j == nil {
			continue
		}
		if err := c.checkStated(&all[i], j); err != nil {
			return err
		}
		if err := c.checkDeadline(&all[i].spec, j); err != nil {
			return err
		}
	}
	return nil
}

// checkStated compares what was reported about a job with its submission.
func (c *asSubmitted) checkStated(s *submittedJob, j *statedJob) error {
	if p := j.planned; p != nil && s.spec.Deadline > 0 && p.Deadline != s.spec.Deadline {
		return fmt.Errorf("job %s has a deadline of %v, %s submitted %v", j.job, p.Deadline, s.client, s.spec.Deadline)
	}
	if p := j.planned; p != nil && s.spec.ResultWait > 0 && p.ResultWait != s.spec.ResultWait {
		return fmt.Errorf("job %s waits %v for results, %s submitted %v", j.job, p.ResultWait, s.client,
			s.spec.ResultWait)
	}
	if j.shared != nil && *j.shared != s.spec.ShareTarget {
		return fmt.Errorf("job %s shares its targets: %v, %s submitted %v", j.job, *j.shared, s.client,
			s.spec.ShareTarget)
	}
	q := j.queued
	switch {
	case q == nil:
	case q.Priority != s.spec.Priority:
		return fmt.Errorf("job %s has priority %d, %s submitted %d", j.job, q.Priority, s.client, s.spec.Priority)
	case len(s.spec.Datacenters) > 0 && !slices.Equal(q.Datacenters, s.spec.Datacenters):
		return fmt.Errorf("job %s runs in %v, %s submitted %v", j.job, q.Datacenters, s.client, s.spec.Datacenters)
	case c.audit.Shape.Certificates && c.audit.Gate.Policy == nil && q.Owner != s.client,
		q.Owner != cmp.Or(c.audit.Model.Team(j.job), q.Owner):
		return fmt.Errorf("job %s belongs to %q, %s submitted it", j.job, q.Owner, s.client)
	}
	return nil
}

// checkDeadline checks that a job has ended by its deadline. It skips gates with a ledger, which wait longer after a
// restart and while they cannot write. After a cancellation or a failure, the gate also waits for the workers' last
// statistics, so the bound includes that wait.
func (c *asSubmitted) checkDeadline(spec *protocol.JobSpec, j *statedJob) error {
	if !c.canMeasure() || c.audit.Shape.Durable() || spec.Deadline == 0 || j.took == 0 {
		return nil
	}
	within := model.ExtendedDeadlines(spec, spec.Deadline)[min(j.extensions, spec.Extensions)]
	if j.state == protocol.JobCancelled || j.state == protocol.JobFailed {
		within += c.audit.Gate.CancelWait
	}
	if j.extensions > spec.Extensions || j.took > withClockDrift(within)+deadlineSlack {
		return fmt.Errorf("job %s ended %v, %v after its load had begun and with %d extensions: its client was "+
			"promised %v", j.job, j.state, j.took, j.extensions, within)
	}
	return nil
}

// deadlineSlack is the time that the gate's tasks get to notice that a deadline has passed.
const deadlineSlack = 2 * time.Second

// submitted records the response to a submission.
func (a *Audit) submitted(by *client.Client, job string, spec protocol.JobSpec) {
	a.mu.Lock()
	defer a.mu.Unlock()
	node := a.clients[by]
	if slices.ContainsFunc(a.submissions, func(other submittedJob) bool { return other.job == job }) {
		return
	}
	a.submissions = append(a.submissions, submittedJob{job, node, spec})
}

func (a *Audit) allSubmissions() []submittedJob {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.submissions)
}
