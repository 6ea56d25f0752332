package invariant

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// oneKeyOneJob checks the gate's idempotency keys: a key names one job for as long as the job is kept, and at
// least for the configured KeyMemory (checked in a World only). No two keys name one job.
type oneKeyOneJob struct {
	timing
	gate      int           // the gate's incarnation; a restarted gate without a ledger remembers no keys
	onDisk    bool          // the gate has a ledger
	memory    time.Duration // the gate's KeyMemory: for how long it must remember a key
	keys      orderedMap[string, namedJob]
	jobs      orderedMap[string, string] // job to its key
	forgotten map[string]bool            // the jobs that the gate has forgotten
}

// namedJob is the job that a key names, and when the gate accepted it.
type namedJob struct {
	job   string
	since time.Duration
}

func newOneKeyOneJob(a *Audit) check.Invariant {
	return &oneKeyOneJob{
		timing: a.timing(), onDisk: a.Shape.Durable(), memory: a.Gate.KeyMemory, forgotten: map[string]bool{},
	}
}

// Name implements check.Invariant.
func (c *oneKeyOneJob) Name() string { return "one key, one job" }

// Observe implements check.Invariant.
func (c *oneKeyOneJob) Observe(o check.Observation) error {
	switch f := o.Event.(type) {
	case fact.Accepted:
		if o.Incarnation != c.gate && !c.onDisk {
			c.gate, c.keys = o.Incarnation, orderedMap[string, namedJob]{}
		}
		return c.accept(f, o.At)
	case fact.Forgotten:
		if o.Node == topo.Gate {
			c.forgotten[f.Job] = true
		}
	default:
		return errIgnored
	}
	return nil
}

func (c *oneKeyOneJob) accept(f fact.Accepted, at time.Duration) error {
	named := c.keys.get(f.Key)
	before := *named
	if f.Known { // a repeated submission
		if before.job != f.Job {
			return fmt.Errorf("key %s was recognised as job %s, it names job %q", f.Key, f.Job, before.job)
		}
		return nil
	}
	key := c.jobs.get(f.Job)
	switch {
	case *key != "":
		return fmt.Errorf("key %s made job %s, which key %s had made", f.Key, f.Job, *key)
	case before.job != "" && !c.forgotten[before.job]:
		return fmt.Errorf("key %s made job %s, while it names job %s", f.Key, f.Job, before.job)
	case before.job != "" && c.canMeasure() && withClockDrift(at-before.since) < c.memory:
		return fmt.Errorf("key %s made job %s, %v after job %s: it is remembered for %v",
			f.Key, f.Job, at-before.since, before.job, c.memory)
	}
	*key = f.Key
	*named = namedJob{f.Job, at}
	return nil
}

// End implements check.Invariant.
func (c *oneKeyOneJob) End() error { return nil }
