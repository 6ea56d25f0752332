package invariant

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// noResidue checks that every node forgets what has ended. A node has the retention time plus 5 s for that. The time
// begins when a job ends at the gate, when a manager learns of that end or gives the job up, or when an attempt ends on
// its worker. A closed session must be forgotten within 5 s. A manager has longer, because it keeps a job until its
// workers have ended their load or are considered dead, and each fault can keep it from learning that.
//
// When the time is over, the node must have noted that it forgot the job. None of its tasks may have the job's name,
// except tasks that send a stop request to a worker until the worker responds or is considered dead. Time in which a
// node was paused or its tasks were delayed does not count. The invariant inspects tasks, so it checks nothing over
// TCP.
type noResidue struct {
	timing
	tasks     func(life) []string
	givenUp   func() time.Duration // time after which a silent worker is considered dead
	workers   func() time.Duration // how long a worker keeps report entries that no manager accepts
	retention time.Duration
	jobs      orderedMap[string, fact.Planned]
	kept      orderedMap[keptKey, keeping]
	left      []*keeping // the elements of kept that still have to be checked
	hasTwins  bool       // some worker was displaced by another process with the same name
}

// keptKey identifies what a node keeps: a job, or an attempt on a worker. A life is one incarnation of a node, from
// boot to crash.
type keptKey struct {
	life
	what string
}

// keeping is the state of something that a node keeps, and must remove in time.
type keeping struct {
	key       keptKey
	due       time.Duration // when the node must have removed the job or attempt, apart from the node's delays
	since     stopwatch
	workers   bool // the node is a manager, and may keep the job longer while it waits for workers
	forgotten bool // the node has noted that it forgot it
	done      bool // no further check is needed
}

// removalTime is how long a node may take to remove something once that is due.
const removalTime = 5 * time.Second

func newNoResidue(a *Audit) check.Invariant {
	return &noResidue{
		timing: a.timing(), retention: a.Gate.Retention,
		tasks:   func(l life) []string { return a.nodeOf(l).Tasks() },
		givenUp: a.workerLossTimeout, workers: a.keptByWorkers,
	}
}

// Name implements check.Invariant.
func (c *noResidue) Name() string { return "no residue" }

// Observe implements check.Invariant.
func (c *noResidue) Observe(o check.Observation) error {
	if !c.canMeasure() {
		return nil
	}
	switch f := o.Event.(type) {
	case fact.Planned:
		*c.jobs.get(f.Job) = f
	case fact.State:
		if f.To.Terminal() {
			c.expectRemoval(o, f.Job, c.retention+removalTime)
		}
	case fact.Extended:
		c.extend(f)
	case fact.Assigned:
		c.keepAgain(o, f.Stream.Job)
		c.expectEnd(o, f.Stream.Job)
	case fact.Adopted:
		c.keepAgain(o, f.Job)
		if !f.Ended {
			c.expectEnd(o, f.Job)
		}
	case fact.EndReached:
		c.expectRemoval(o, f.Job, c.retention+removalTime).workers = true
	case fact.LoadAccepted:
		c.expectRemoval(o, f.Stream.String(), c.orphaned(f.Stream.Job)+c.workers()+removalTime)
	case fact.LoadEnded:
		c.expectRemoval(o, f.Stream.String(), c.workers()+removalTime)
	case fact.Forgotten:
		c.expectRemoval(o, f.Job, removalTime).forgotten = true
	case fact.Followed: // followed again: the new session may stay open
		if k := c.kept.find(keptKey{life{o.Node, o.Incarnation}, "session/" + f.Job}); k != nil {
			k.done = true
		}
	case fact.Displaced:
		c.hasTwins = true
	case fact.Leaving:
		if f.Waits == "" { // the node is shutting down, and waits for nothing more
			return c.nodeLeft(life{o.Node, o.Incarnation})
		}
	case fact.Unfollowed, fact.NotFinished:
		c.expectRemoval(o, sessionOf(f), removalTime).forgotten = true
	default:
		return errIgnored
	}
	return nil
}

// keepAgain records that a manager has a job, which it may have had and forgotten before.
func (c *noResidue) keepAgain(o check.Observation, job string) {
	if k := c.kept.find(keptKey{life{o.Node, o.Incarnation}, job}); k != nil {
		k.forgotten = false
	}
}

// extend lets nodes keep a job, and its attempts, for as much longer as its deadline is extended.
func (c *noResidue) extend(f fact.Extended) {
	c.jobs.get(f.Job).Deadline += f.By
	for _, k := range c.left {
		if !k.forgotten && (k.key.what == f.Job || strings.HasPrefix(k.key.what, f.Job+"/")) {
			k.due += withClockDrift(f.By)
		}
	}
}

// nodeLeft records that a node has shut down gracefully. It then keeps nothing, although it has not noted that it
// forgot anything. A worker must have waited until its attempts were over, unless another process has its name.
func (c *noResidue) nodeLeft(l life) error {
	for _, k := range c.left {
		if k.key.life == l && topo.IsWorker(l.node) && !k.done && !k.forgotten && !c.hasTwins {
			return fmt.Errorf("%s has nothing to wait for, but still has the measurements of %s", l.node, k.key.what)
		}
		k.done = k.done || k.key.life == l
	}
	return nil
}

func sessionOf(event any) string {
	switch f := event.(type) {
	case fact.Unfollowed:
		return "session/" + f.Job
	case fact.NotFinished:
		return "session/" + f.Job
	}
	return ""
}

// orphaned returns how long a node that gets a part of a job keeps it if it is not notified of the job's end.
func (c *noResidue) orphaned(job string) time.Duration {
	defaults := manager.DefaultConfig()
	silence := (defaults.Dead + defaults.Grace) * time.Duration(100+defaults.Margin) / 100
	return withClockDrift(c.jobs.get(job).Deadline + silence)
}

// expectEnd requires that a manager gives a job up, and forgets it, even if nobody tells it that the job has ended.
func (c *noResidue) expectEnd(o check.Observation, job string) {
	c.expectRemoval(o, job, c.orphaned(job)+c.givenUp()+c.retention+removalTime)
}

// expectRemoval requires that something is gone from a node after d.
func (c *noResidue) expectRemoval(o check.Observation, what string, d time.Duration) *keeping {
	key := keptKey{life{o.Node, o.Incarnation}, what}
	k := c.kept.get(key)
	if k.key != key || k.done {
		c.left = append(c.left, k)
	}
	*k = keeping{key: key, due: o.At + withClockDrift(d), since: c.startStopwatch(o.Node, o.At), forgotten: k.forgotten}
	return k
}

// Scan implements check.Scanner.
func (c *noResidue) Scan() error {
	if !c.canMeasure() {
		return nil
	}
	now := c.now()
	for _, k := range c.left {
		if now < k.due || k.done {
			continue
		}
		if err := c.checkRemoved(k, now); err != nil {
			return err
		}
	}
	c.left = slices.DeleteFunc(c.left, func(k *keeping) bool { return k.done })
	return nil
}

// awaitsWorkers reports whether a manager that began to wait for its workers at since may still be waiting: a worker
// may be silent until it is considered dead. now is the current time minus the manager's delays during the wait.
func (c *noResidue) awaitsWorkers(since, now time.Duration) bool {
	return now < max(since, c.faultsEnd())+withClockDrift(c.givenUp()+c.retention+removalTime)
}

// checkRemoved returns an error if a node still keeps something that it should have removed by now.
func (c *noResidue) checkRemoved(k *keeping, now time.Duration) error {
	if !c.isRunning(k.key.life) {
		k.done = true
		return nil
	}
	undelayed := now - (c.delayed(k.key.node) - k.since.delayed)
	if k.key.node == topo.Gate && undelayed < c.faultsEnd()+withClockDrift(c.retention+removalTime) {
		// The gate keeps a job until the ledger has stored the job's end and its removal. Faults can delay both writes.
		return nil
	}
	if undelayed < k.due || k.workers && !k.forgotten && c.awaitsWorkers(k.since.at, undelayed) {
		return nil
	}
	k.done = true
	if !k.forgotten {
		return fmt.Errorf("%s still keeps %s %v after it ended there", k.key.node, k.key.what, now-k.since.at)
	}
	for _, task := range c.tasks(k.key.life) {
		if belongsTo(task, k.key.what) && strings.HasPrefix(task, "stop/") && c.awaitsWorkers(k.since.at, undelayed) {
			k.done = false // checked again at the next scan
			continue
		}
		if belongsTo(task, k.key.what) {
			return fmt.Errorf("%s: task %s lives %v after %s was forgotten",
				k.key.node, task, now-k.since.at, k.key.what)
		}
	}
	return nil
}

// belongsTo reports whether a task belongs to a job, an attempt or a session.
func belongsTo(task, what string) bool {
	kind, of, _ := strings.Cut(task, "/")
	switch kind {
	case "job", "attempt", "run", "close", "next", "extend", "stop", "result":
		return of == what || strings.HasPrefix(of, what+"/")
	case "session":
		return task == what
	}
	return false
}

// End implements check.Invariant.
func (c *noResidue) End() error { return nil }
