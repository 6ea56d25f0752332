package scenarios

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// followable is a job that some client has submitted, and others may follow.
type followable struct {
	client int
	job    string
	spec   protocol.JobSpec
}

// randomClient is a client of scenario everything, with the other clients' jobs that it knows.
type randomClient struct {
	*Stage
	env        core.Env
	client     *client.Client
	index      int
	known      *[]followable
	followed   map[string]bool
	operations []operation
}

// operation is something that clients do besides submitting plain jobs one after another; each run uses some of
// them.
type operation string

// The operations that a run draws from.
const (
	withDependencies   operation = "dependencies"
	withPriorities     operation = "priorities"
	withOwnTargets     operation = "targets of their own"
	withDeadlines      operation = "deadlines"
	withPolicies       operation = "policies for lost workers"
	withCancels        operation = "cancels"
	withFollowers      operation = "followers"
	withConcurrentJobs operation = "jobs together"
)

// operations draws the operations of this run.
func (s *Stage) operations() []operation {
	return check.Swarm(s.Run, "clients' operations", withDependencies, withPriorities, withOwnTargets,
		withDeadlines, withPolicies, withCancels, withFollowers, withConcurrentJobs)
}

// sometimes draws one of the values if the run uses this operation, and otherwise returns the first one.
func sometimes[T any](a *randomClient, kind operation, name string, values ...T) T {
	if !slices.Contains(a.operations, kind) {
		return values[0]
	}
	return check.Draw(a.Run, name, values...)
}

// play submits a few jobs, one after another or together, and waits for all.
func (a *randomClient) play() {
	jobs := check.Draw(a.Run, "jobs of "+topo.Client(a.index), 1, 2, 3)
	var sessions []*client.Session
	for n := range jobs {
		label := "client " + number(a.index) + " job " + number(n)
		spec := a.randomJob("j-"+number(a.index)+"-"+number(n), label)
		session, err := a.submit(a.env, a.client, spec)
		if err != nil {
			a.env.Log().Info("not submitted", "error", err)
			continue
		}
		*a.known = append(*a.known, followable{a.index, session.Job(), spec})
		sessions = append(sessions, session)
		every := check.Draw(a.Run, label+" reads every", time.Second, 70*time.Millisecond)
		a.audit.ReadStatus(a.env, a.client, session.Job(), every)
		a.maybeCancel(session.Job(), label)
		a.followAnother(label)
		if sometimes(a, withConcurrentJobs, label+" is waited for", true, false) {
			a.await(a.env, session, longEnough)
		}
		a.sleep(a.env, check.Draw(a.Run, label+" pause", 0, time.Second))
	}
	for _, session := range sessions {
		a.await(a.env, session, longEnough)
	}
	if a.audit.Ran(lateWorkerName) {
		a.Run.Reached("a late worker ran load")
	}
	a.waitForRemoval(a.env)
}

// randomJob draws a job's specification.
func (a *randomClient) randomJob(name, label string) protocol.JobSpec {
	rate := check.Draw(a.Run, label+" rate", uint64(50), 10, 200)
	duration := check.Draw(a.Run, label+" duration", 2*time.Second, time.Second, 5*time.Second,
		9*time.Second)
	spec := a.job(name, rate, duration)
	switch sometimes(a, withDependencies, label+" shape", "plain", "chain", "diamond") {
	case "chain":
		spec = a.chain(name, 3)
	case "diamond":
		spec = a.diamond(name)
	}
	spec.LostWorkers = sometimes(a, withPolicies, label+" lost workers", protocol.LostRedispatch,
		protocol.LostDegrade, protocol.LostFail)
	spec.AcceptLost = sometimes(a, withPolicies, label+" accepts lost", false, true)
	spec.Priority = sometimes(a, withPriorities, label+" priority", uint32(0), 1, 9)
	spec.ShareTarget = sometimes(a, withOwnTargets, label+" shares", true, false)
	if sometimes(a, withDeadlines, label+" is short of time", false, true) {
		spec.Deadline, spec.Extension = duration+2*time.Second, 2*time.Second
		spec.Extensions = check.Draw(a.Run, label+" extensions", uint32(2), 0, 5)
	}
	return spec
}

// maybeCancel cancels some jobs after a while.
func (a *randomClient) maybeCancel(job, label string) {
	const never = time.Hour
	after := sometimes(a, withCancels, label+" is cancelled after", never, never, never, never, never,
		0, 500*time.Millisecond, 1500*time.Millisecond, 2300*time.Millisecond, 6*time.Second)
	if after == never {
		return
	}
	a.env.Go("cancel/"+job, func() {
		a.sleep(a.env, after)
		if a.env.Context().Err() == nil {
			a.cancelAndWait(a.env, a.client, job)
		}
	})
}

// followAnother attaches to the newest job of another client, if that still runs.
func (a *randomClient) followAnother(label string) {
	for _, other := range slices.Backward(*a.known) {
		if other.client == a.index || a.followed[other.job] || a.audit.Ended(other.job) {
			continue
		}
		if sometimes(a, withFollowers, label+" follows another", false, true) {
			a.followed[other.job] = true
			a.audit.Witness(a.attach(a.client, other.job, 0), other.spec)
			a.Run.Reached("a job was followed from elsewhere")
		}
		return
	}
}
