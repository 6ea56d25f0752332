package invariant

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// resultsStored checks that a gate with a disk loses no result. The newest result of a job must be on the disk once the
// gate has forgotten the job, once the job has left the ledger, and once a gate without a ledger has shut down without
// naming the job in its error. It must still be there at the end of the run, after all crashes. Only the crash of a
// gate without a ledger may lose results.
//
// It also checks that a gate accepts no job while it cannot store results.
type resultsStored struct {
	audit *Audit
	jobs  orderedMap[keptKey, gateJob] // by the gate's process and the job
	all   []*gateJob
}

// gateJob is a job at one process of a gate.
type gateJob struct {
	keptKey
	revision  uint64 // of the newest result that this process has made
	saved     bool   // the ledger has had the job
	forgotten bool
	verified  bool // its result was found
}

// gateExit is the orderly end of a gate's process. text is its error, or empty.
type gateExit struct {
	life
	text string
}

// GateExited records that the role of a gate has returned, with an error or nil.
func (a *Audit) GateExited(node string, err error) {
	exit := gateExit{life: life{node, a.World.Node(node).Incarnation()}}
	if err != nil {
		exit.text = err.Error()
	}
	a.gateExits = append(a.gateExits, exit)
}

// Name implements check.Invariant.
func (c *resultsStored) Name() string { return ResultsStored }

// Observe implements check.Invariant.
func (c *resultsStored) Observe(o check.Observation) error {
	switch f := o.Event.(type) {
	case fact.Accepted:
		c.job(o, f.Job)
		if !f.Known {
			return c.checkAccepted(f.Job, o)
		}
	case fact.Ended:
		c.job(o, f.Job).revision = f.Revision
	case fact.Saved:
		c.job(o, f.Job).saved = true
	case fact.Forgotten:
		c.job(o, f.Job).forgotten = true
	default:
		return errIgnored
	}
	return nil
}

// ResultStored records that a gate has stored a result in its archive, or has failed to.
func (a *Audit) ResultStored(node string, err error) {
	if a.World == nil {
		return
	}
	gate := a.World.Node(node)
	failed := a.storeFailed.get(life{node, gate.Incarnation()})
	*failed = stopwatch{}
	if err != nil {
		*failed = stopwatch{a.World.Now(), gate.Delayed()}
	}
}

// checkAccepted checks a new job. Between a failure of the archive and the retry a second later, the gate certainly
// knows of the failure.
func (c *resultsStored) checkAccepted(job string, o check.Observation) error {
	failed := c.audit.storeFailed.find(life{o.Node, o.Incarnation})
	if failed == nil || failed.at == 0 {
		return nil
	}
	isKnown := o.At-failed.at > c.audit.World.Node(o.Node).Delayed()-failed.delayed+maxInitialDelay
	if isKnown && withClockDrift(o.At-failed.at) < time.Second && c.audit.Shape.Gates == 0 {
		return fmt.Errorf("%s accepts job %s, %v after it failed to store a result", o.Node, job, o.At-failed.at)
	}
	return nil
}

// job returns the state of a job at the process that has noted a fact. It keeps none if the invariant does not apply.
func (c *resultsStored) job(o check.Observation, id string) *gateJob {
	if !c.audit.GatesHaveDisks || !topo.IsGate(o.Node) {
		return &gateJob{}
	}
	key := keptKey{life{o.Node, o.Incarnation}, id}
	j := c.jobs.get(key)
	if j.keptKey != key {
		j.keptKey, c.all = key, append(c.all, j)
	}
	return j
}

// Scan implements check.Scanner.
func (c *resultsStored) Scan() error {
	for _, j := range c.all {
		if !j.verified {
			if err := c.check(j); err != nil {
				return err
			}
		}
	}
	return nil
}

// End implements check.Invariant.
func (c *resultsStored) End() error {
	for _, j := range c.all {
		j.verified = false
	}
	return c.Scan()
}

// check returns an error if the result of a job must be stored by now, and is not.
func (c *resultsStored) check(j *gateJob) error {
	a, gates, want := c.audit, []string{j.node}, max(j.revision, 1)
	var event string
	switch {
	case j.forgotten:
		event = j.node + " has forgotten"
	case j.saved && !a.isStored(j.what): // This process may have made a revision that the ledger never had.
		event, gates, want = "the ledger no longer has", a.Shape.GateNames(), 1
	case !a.Shape.Durable() && c.hasExitedSilently(j):
		event = j.node + " has exited without an error that names"
	default:
		return nil
	}
	var stored uint64
	for _, gate := range gates {
		stored = max(stored, storedRevision(a.World.Node(gate).Disk(), j.what))
	}
	j.verified = stored >= want
	switch {
	case stored == 0:
		return fmt.Errorf("%s job %s, and its result is not stored", event, j.what)
	case stored < want:
		return fmt.Errorf("%s job %s, and its stored result has revision %d, not %d", event, j.what, stored, want)
	}
	return nil
}

// hasExitedSilently reports whether the process of a job has shut down without saying that the result is lost.
func (c *resultsStored) hasExitedSilently(j *gateJob) bool {
	node := c.audit.World.Node(j.node)
	return (node.Incarnation() != j.incarnation || !node.HasTasks()) &&
		slices.ContainsFunc(c.audit.gateExits, func(exit gateExit) bool {
			return exit.life == j.life && !strings.Contains(exit.text, j.what)
		})
}

// storedRevision returns the revision of a job's result on a disk, or 0 if it has no whole result of the job.
func storedRevision(disk core.Disk, job string) uint64 {
	file, err := disk.Open(job + ".json")
	if err != nil {
		return 0
	}
	defer func() { _ = file.Close() }()
	size, _ := file.Size()
	var result struct {
		Job      string
		Revision uint64
	}
	if json.NewDecoder(io.NewSectionReader(file, 0, size)).Decode(&result) != nil || result.Job != job {
		return 0
	}
	return result.Revision
}
