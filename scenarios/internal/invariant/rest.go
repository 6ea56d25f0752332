package invariant

import (
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/sim/check"
)

// rest records which jobs each node still keeps, to tell when the cluster is idle and a run has nothing left to check.
type rest struct {
	jobs    []string
	changed time.Duration // when a gate last changed a job
	kept    orderedMap[keptKey, remnant]
}

// remnant is what a node still keeps: a job, an attempt, or a client's session for a job.
type remnant struct {
	keptKey
	stage stage
}

// stage says whether a remnant is still active on its node, has ended, or is gone.
type stage uint8

const (
	active stage = iota
	ended        // only jobs have this stage
	gone
)

func (r *rest) observe(o check.Observation) {
	set := func(what string, to stage) {
		// The key names one process of a node (its life), and the job, attempt or session that it keeps.
		key := keptKey{life{o.Node, o.Incarnation}, what}
		*r.kept.get(key) = remnant{key, to}
	}
	if jobOf(o.Event) != "" {
		r.changed = o.At
	}
	switch f := o.Event.(type) {
	case fact.Stored:
		set(f.Job, active)
	case fact.Saved:
		set(f.Job, ended)
		r.changed = o.At
	case fact.Planned:
		r.jobs = append(r.jobs, f.Job)
		set(f.Job, ended) // a gate's copy always counts as ended; AtRest checks the job's real end separately
	case fact.Restored:
		set(f.Job, ended)
	case fact.Assigned:
		set(f.Stream.Job, active)
	case fact.Adopted:
		set(f.Job, active)
		if f.Ended {
			set(f.Job, ended)
		}
	case fact.EndReached:
		set(f.Job, ended)
	case fact.LoadAccepted:
		set(f.Stream.String(), active)
	case fact.Forgotten:
		set(f.Job, gone)
	case fact.Unfollowed, fact.NotFinished:
		set(sessionOf(f), gone)
	}
}

// AtRest reports whether nothing is left to do about any job: all have ended, no packet is in transit or waits at a
// paused node, and the ledger and the running nodes have removed the jobs and their tasks. If the gate is configured to
// keep jobs for longer than the constant Retention, they only have to be unchanged for that time, in which a gate may
// still revise the result of a job that has ended. AtRest needs a World.
func (a *Audit) AtRest() bool {
	keeps, net := a.Gate.Retention > Retention, a.World.NetworkStats()
	if keeps && a.World.Now() < a.rest.changed+Retention || net.Sent+net.Duplicated != net.Delivered+net.Drops() ||
		slices.ContainsFunc(a.rest.jobs, func(job string) bool { return !a.Ended(job) }) {
		return false
	}
	isRunning := a.timing().isRunning
	for _, r := range a.rest.kept.order {
		switch {
		case !isRunning(r.life):
		case r.stage == active, r.stage == ended && !keeps:
			return false
		case slices.ContainsFunc(a.World.Node(r.node).Tasks(), r.isBusyIn):
			return false
		}
	}
	for _, node := range a.World.Nodes() {
		if node.Paused() {
			return false
		}
	}
	return keeps || !slices.ContainsFunc(a.rest.jobs, a.isStored)
}

// isBusyIn reports whether the named task of the remnant's node still works on the remnant. After a job's end, its
// driver and subscriber tasks do not count, because they run for as long as the gate keeps the job.
func (r *remnant) isBusyIn(task string) bool {
	if r.stage == ended && (task == "job/"+r.what || strings.HasPrefix(task, "job/"+r.what+"/to/")) {
		return false
	}
	return belongsTo(task, r.what)
}
