package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
)

const (
	// asNew is the key of a failure in which faults or jobs have left a trace in the cluster.
	asNew    = "as new"
	wasAsNew = "the cluster was as new"
	// asNewRetention outlasts the faults of a burst.
	asNewRetention = 12 * time.Second
)

// expectAsNew requires that, after the faults, a new job runs as on a new cluster. In some runs, all jobs then expire,
// and every field of every role must be back where it began.
func (s *Stage) expectAsNew() {
	var before []map[string]int64
	s.generated.idle = time.Second
	// A gate that no longer leads keeps its last term.
	if s.Shape.Gates == 0 && check.Draw(s.Run, "all jobs expire", false, true) {
		for _, at := range []time.Duration{900 * time.Millisecond, 1270 * time.Millisecond, 1490 * time.Millisecond} {
			s.World.After(at, "footprint", func() { before = append(before, s.footprint()) })
		}
	}
	s.generated.last = func(env core.Env, c *client.Client) {
		s.runProbe(env, c)
		if before != nil {
			s.awaitFootprint(env, before)
		}
	}
}

// runProbe runs a short job on all cores, once the cluster has recovered.
func (s *Stage) runProbe(env core.Env, c *client.Client) {
	for s.audit.Model.IsRecovering() || s.generated.acting > 0 {
		s.sleep(env, 250*time.Millisecond)
	}
	spec := s.job("probe", 16, time.Second/2)
	spec.Workflows[0].Cores = s.Shape.Cores * uint32(s.Shape.Workers)
	session, err := s.submit(env, c, spec)
	if err != nil {
		return // the model judges that
	}
	result, ok := s.await(env, session, longEnough)
	if ok && (result.State != protocol.JobCompleted || len(result.Lost) > 0) {
		s.Run.Unreachable(asNew, "job %s began after all faults, and is %v with %d lost attempts: %s", session.Job(),
			result.State, len(result.Lost), result.Message)
	}
}

// awaitFootprint waits until each field has had one of its first values again. Heartbeats raise some for a moment.
func (s *Stage) awaitFootprint(env core.Env, before []map[string]int64) {
	const poll = 1130 * time.Millisecond // out of step with heartbeats
	s.sleep(env, asNewRetention)
	now := s.footprint()
	fields := slices.AppendSeq(slices.Collect(maps.Keys(before[0])), maps.Keys(now)) //simvet:allow they are sorted next
	slices.Sort(fields)
	for range 40 {
		s.sleep(env, poll)
		now = s.footprint()
		fields = slices.DeleteFunc(slices.Compact(fields), func(field string) bool {
			return slices.ContainsFunc(before, func(b map[string]int64) bool { return now[field] == b[field] })
		})
		if len(fields) == 0 {
			s.Run.Reached(wasAsNew)
			return
		}
	}
	for i, field := range fields {
		fields[i] = fmt.Sprintf("%s is %d, and was %d", field, now[field], before[0][field])
	}
	s.Run.Unreachable(asNew, "all jobs have expired, but %s", strings.Join(fields[:min(len(fields), 12)], "; "))
}

// footprint returns the sums over all servers, so that it does not matter which of them leads.
func (s *Stage) footprint() map[string]int64 {
	sums := map[string]int64{}
	for node, role := range s.cluster.Roles() { //simvet:allow sums do not depend on the order
		if _, is := role.(*client.Client); is {
			continue // it keeps the sessions that the audit reads
		}
		for _, task := range s.World.Node(node).Tasks() {
			sums["the number of tasks "+task]++
		}
		for field, n := range check.Footprint(role, mayDiffer()...) {
			sums[field] += n
		}
	}
	return sums
}

// mayDiffer lists what a cluster is meant to remember.
func mayDiffer() []string {
	return []string{
		// Settings, counters and times.
		"gate.Config", "manager.Config", "worker.Config", "gate.counters", "manager.counters", "worker.counters",
		"rpc.counters", "worker.requests", "core.Mailbox.refused", "role.Commands.Refused", "gate.term.accepted",
		"queue.Queue.turn", "rpc.calls.number", "core.Instant", "manager.Manager.gateAnsweredAt",
		"manager.member.stamp", "worker.leases.answered", "gate.members.vacancy", "store.Outage",
		// What only the rules of a role need.
		"gate.rules", "store.rules", "manager.rules", "worker.rules", "rpc.Node.observer",
		// Who leads, and the identities of processes.
		"store.Leader", "store.Writer.Token", "job.Manager", "gate.manager.incarnation", "gate.members.earlierTerms",
		"gate.members.lastIncarnation", "manager.Manager.boot", "manager.Manager.gateBoot",
		"manager.Manager.incarnation", "manager.Manager.term", "manager.member.incarnation",
		"worker.Worker.incarnation", "worker.managers.index", "job.ManagerProfile",
		// Memory that is used again.
		"core.Mailbox.items", "core.Mailbox.head", "rpc.coders", "len(rpc.calls.slots)", "rpc.calls.free",
		"rpc.call.id", "rpc.call.slot", "manager.Manager.encoded", "worker.Worker.encoded",
		// Bounded lists that outlast jobs.
		"gate.members.before", "gate.term.nextTries", "queue.Queue.turns", "manager.Manager.former",
		"worker.tombstones",
	}
}
