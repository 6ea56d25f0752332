package invariant

import (
	"cmp"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// oneOutcome checks that all nodes agree on whether a job's cancel came before or after its end.
//
// Once a cancel is accepted, the job ends CANCELLED, and soon. No cancel is accepted after the job has ended in another
// way, or refused before the job has ended, and no job ends CANCELLED without a cancel, unless its gate is shutting
// down. A job that must fail when it loses a worker does so, and another worker runs a lost worker's load only if the
// job allows it. No worker is notified of the end of a job that still runs, and clients are notified of what the gate
// decided. A worker that no fault affects starts no requests later than two heartbeats after the cancel was accepted.
type oneOutcome struct {
	timing
	audit *Audit
	jobs  orderedMap[string, outcome]
	// Gates whose shutdown was requested; a life is one incarnation of a node.
	leaving      orderedMap[life, bool]
	finalApplied orderedMap[stats.Stream, bool] // attempts whose final entry was applied
}

// outcome is what was decided about one job.
type outcome struct {
	job       string
	gate      life // the incarnation of the gate that has accepted the job
	state     protocol.JobState
	cancelled bool
	extended  bool                     // the deadline was extended; nodes that missed the extension stop early
	stopped   bool                     // the load was stopped for a cancellation that the gate could not store yet
	fails     bool                     // the job has lost a worker, and must fail because of that
	deadline  time.Duration            // from the start of its load, before any extension
	since     stopwatch                // started when the gate last opened a first attempt of the job
	began     time.Duration            // when the first attempt was opened; 0 before
	at        time.Duration            // when its cancel was accepted
	delays    map[string]time.Duration // the total delay of each node when the cancel was accepted
}

// cancelSlack is how long the gate's task may take to handle the end of its wait after a cancel.
const cancelSlack = 2 * time.Second

func newOneOutcome(a *Audit) check.Invariant { return &oneOutcome{timing: a.timing(), audit: a} }

// Name implements check.Invariant.
func (c *oneOutcome) Name() string { return "one outcome" }

// Observe implements check.Invariant.
func (c *oneOutcome) Observe(o check.Observation) error {
	switch f := o.Event.(type) {
	case fact.Leaving:
		if o.Node == topo.Gate {
			*c.leaving.get(life{o.Node, o.Incarnation}) = true
		}
	case fact.Accepted:
		j := c.job(f.Job)
		j.gate = life{o.Node, o.Incarnation}
		if !f.Known {
			j.state = protocol.JobSubmitted
		}
	case fact.Planned:
		j := c.job(f.Job)
		j.deadline, j.since = f.Deadline, c.startStopwatch(o.Node, o.At)
	case fact.State:
		return c.move(f)
	case fact.CancelTaken:
		return c.take(f, o)
	case fact.StoppedUnsaved:
		c.job(f.Job).stopped = true
	case fact.CancelAnswered:
		return c.answered(f, o.Node)
	case fact.Learned:
		if j := c.job(f.Job); j.cancelled && f.State != protocol.JobCancelled {
			return fmt.Errorf("%s learnt that job %s is %v after its cancel was accepted",
				o.Node, f.Job, f.State)
		}
	case fact.Applied:
		if f.Final {
			*c.finalApplied.get(f.Stream) = true
		}
	case fact.StreamClosed:
		c.lose(f.Stream)
	case fact.Opened:
		policy, known := c.audit.policy(f.Stream.Job)
		if f.Stream.Attempt > 1 && known && policy != protocol.LostRedispatch {
			return fmt.Errorf("%v was opened, but its job has the policy %v for lost workers", f.Stream, policy)
		}
		if f.Stream.Attempt == 1 {
			j := c.job(f.Stream.Job)
			j.since, j.began = c.startStopwatch(o.Node, o.At), cmp.Or(j.began, o.At)
		}
	case fact.Extended:
		c.job(f.Job).extended = true
	case fact.StopReached:
		return c.stop(f, o)
	case *released: // a worker starts requests
		return c.release(f, o)
	default:
		return errIgnored
	}
	return nil
}

// stop checks the notice to a worker that a job is over.
func (c *oneOutcome) stop(f fact.StopReached, o check.Observation) error {
	j := c.jobs.find(f.Stream.Job)
	if j == nil || f.Stream.Datacenter != "" || !c.canMeasure() || !c.isRunning(j.gate) || *c.leaving.get(j.gate) {
		return nil
	}
	// A job that is ending is COMPLETING before any worker is notified.
	if j.state == protocol.JobRunning && !j.cancelled && !j.fails && !j.extended && !j.stopped && !c.overdue(j, o.At) {
		return fmt.Errorf("%s is told that job %s is over, which runs", o.Node, f.Stream.Job)
	}
	return nil
}

// overdue reports whether a job's deadline has passed while its gate could not end the job. The managers then end it.
// The factor 20/21 allows for a manager's clock that runs 5 % fast.
func (c *oneOutcome) overdue(j *outcome, at time.Duration) bool {
	passed := at - cmp.Or(j.began, j.since.at)
	passedAtGate := c.netElapsed(j.since, j.gate.node, at) // without the gate's delays
	return passed >= j.deadline*20/21 && (passedAtGate < withClockDrift(j.deadline) || c.audit.Shape.Durable())
}

// lose records an attempt that is closed before its final entry was applied.
func (c *oneOutcome) lose(stream stats.Stream) {
	policy, known := c.audit.policy(stream.Job)
	j := c.job(stream.Job)
	if known && policy == protocol.LostFail && c.finalApplied.find(stream) == nil && !j.state.Terminal() {
		j.fails = true
	}
}

func (c *oneOutcome) job(id string) *outcome {
	j := c.jobs.get(id)
	j.job = id
	return j
}

// move checks a change of a job's state.
func (c *oneOutcome) move(f fact.State) error {
	j := c.job(f.Job)
	j.state = f.To
	// With audit.Unattended, the gate itself cancels jobs that no client follows.
	switch {
	case j.cancelled && f.To.Terminal() && f.To != protocol.JobCancelled:
		return fmt.Errorf("job %s became %v after its cancel was accepted", f.Job, f.To)
	case !j.cancelled && f.To == protocol.JobCancelled && !*c.leaving.get(j.gate) && !c.audit.Unattended:
		return fmt.Errorf("job %s became CANCELLED, and no cancel was accepted", f.Job)
	case j.fails && f.To.Terminal() && f.To != protocol.JobFailed && f.To != protocol.JobCancelled:
		return fmt.Errorf("job %s became %v after it lost a worker, but its policy is to fail", f.Job, f.To)
	}
	return nil
}

// take checks the gate's decision about a cancel.
func (c *oneOutcome) take(f fact.CancelTaken, o check.Observation) error {
	j := c.job(f.Job)
	cancelled := j.cancelled || j.state == protocol.JobCancelled
	switch {
	case !f.Accepted && (cancelled || j.state.Known() && !j.state.Terminal()):
		return fmt.Errorf("a cancel of job %s comes too late, it says, and the job is %v", f.Job, j.state)
	case f.Accepted && j.state.Terminal() && !cancelled:
		return fmt.Errorf("a cancel of job %s was accepted when it was %v", f.Job, j.state)
	case f.Accepted && f.Again && !cancelled && !c.audit.Unattended:
		return fmt.Errorf("a cancel of job %s was accepted again, and never before", f.Job)
	}
	if f.Accepted && !cancelled {
		j.cancelled, j.at, j.delays = true, o.At, map[string]time.Duration{}
		if c.canMeasure() {
			for _, node := range c.audit.World.Nodes() {
				j.delays[node.Name()] = c.delayed(node.Name())
			}
		}
	}
	return nil
}

// answered compares the response to a client's cancel with what the gate decided.
func (c *oneOutcome) answered(f fact.CancelAnswered, client string) error {
	j := c.job(f.Job)
	cancelled := j.cancelled || j.state == protocol.JobCancelled
	switch {
	case f.Accepted && !cancelled:
		return fmt.Errorf("%s is told that job %s will be CANCELLED, which the gate never accepted",
			client, f.Job)
	case !f.Accepted && (cancelled || f.State != j.state || !f.State.Terminal()):
		return fmt.Errorf("%s is told that job %s had ended %v, it is %v", client, f.Job, f.State, j.state)
	}
	return nil
}

// release checks the requests that a worker starts for a job whose cancel was accepted. A worker that is separated from
// its manager, or whose manager is separated from the gate, stops only when it learns of the cancel. Other invariants
// check that case, until the last fault has been over for long enough to notify every node.
func (c *oneOutcome) release(f *released, o check.Observation) error {
	if !c.canMeasure() {
		return nil
	}
	j := c.jobs.find(f.stream.Job)
	if j == nil || !j.cancelled {
		return nil
	}
	since := j.at
	if lastFault := c.faultsEnd(); lastFault > 0 {
		since = max(since, lastFault+c.settleTime())
	}
	bound := withClockDrift(twoHeartbeats)
	for _, node := range append(c.audit.Shape.ManagersOf(f.stream.Datacenter), topo.Gate, o.Node) {
		bound += c.delayed(node) - j.delays[node]
	}
	if o.At-since > bound {
		return fmt.Errorf("%s released %v %v after the cancel of its job was accepted, must stop within %v",
			o.Node, f.stream, o.At-j.at, bound+since-j.at)
	}
	return nil
}

// Scan implements check.Scanner.
func (c *oneOutcome) Scan() error {
	if !c.canMeasure() {
		return nil
	}
	now := c.now()
	for _, j := range c.jobs.order {
		if !j.cancelled || j.state.Terminal() || !c.isRunning(j.gate) {
			continue
		}
		elapsed := now - max(j.at, c.faultsEnd()) - (c.delayed(j.gate.node) - j.delays[j.gate.node])
		if limit := withClockDrift(c.audit.Gate.CancelWait) + c.slack(); elapsed > limit {
			return fmt.Errorf("job %s is %v, %v after its cancel was accepted, must end within %v",
				j.job, j.state, elapsed, limit)
		}
	}
	return nil
}

// slack returns how long a gate may take to store the end of a job. Each failed write is repeated about a second later.
func (c *oneOutcome) slack() time.Duration {
	if c.audit.Disk.Faults.Full > 0 {
		return cancelSlack + 20*time.Second
	}
	return cancelSlack
}

// End implements check.Invariant.
func (c *oneOutcome) End() error { return nil }
