package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/sim/check"
)

const (
	// keyAsNew is the key of the failure in which the cluster is not as good as new: faults or jobs have leaked tasks
	// or state.
	keyAsNew = "as new"
	wasAsNew = "the cluster was as new" // the coverage state of a run that has passed this check
	// asNewRetention is how long the check waits for jobs to expire. That is longer than a burst of faults at call
	// sites lasts (see generated_sites.go).
	asNewRetention = 12 * time.Second
)

// expectAsNew adds a leak check to some runs: after all jobs have expired, no role (a gate, manager or worker) may hold
// more tasks, slice or map elements, or reservations than at its start.
func (s *Stage) expectAsNew() {
	s.generated.submitDelay = time.Second // how long clients wait before their first job
	// A cluster with several gates is not checked, because a deposed leader keeps the state of its last term.
	if s.Shape.Gates > 0 || !check.Draw(s.Run, "all jobs expire", false, true) {
		return
	}
	var before []map[string]int64
	for _, at := range []time.Duration{900 * time.Millisecond, 1270 * time.Millisecond, 1490 * time.Millisecond} {
		s.World.After(at, "footprint", func() { before = append(before, s.footprint()) })
	}
	s.afterProbe = func(env core.Env) { s.awaitFootprint(env, before) }
}

// awaitFootprint waits until each field of the footprint has returned to a value that it had at the start of the run.
// It polls, because heartbeats briefly raise some fields.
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
	s.Run.Unreachable(keyAsNew, "all jobs have expired, but %s; if a role is meant to keep that, list it in mayDiffer",
		strings.Join(fields[:min(len(fields), 12)], "; "))
}

// footprint returns what can grow or run out: tasks, slices, maps and reservations. It sums over all servers, so that
// it does not matter which of them leads. Other fields are covered by a probe job, which checks that the cluster still
// works.
func (s *Stage) footprint() map[string]int64 {
	sums := map[string]int64{}
	for node, role := range s.cluster.Roles() { //simvet:allow sums do not depend on the order
		if _, is := role.(*client.Client); is {
			continue // a client keeps its sessions, which the audit reads
		}
		for _, task := range s.World.Node(node).Tasks() {
			sums["the number of tasks "+task]++
		}
		for field, n := range check.Footprint(role, mayDiffer()...) { //simvet:allow sums do not depend on the order
			if strings.HasPrefix(field, "len(") || slices.Contains(reservations(), field) {
				sums[field] += n
			}
		}
	}
	return sums
}

// reservations lists the numbers that count what a role has taken and must give back.
func reservations() []string {
	return []string{
		"core.Mailbox.count", "rpc.call.live", "gate.budget.used", "gate.budgets.active", "gate.budgets.subscribers",
		"gate.manager.free", "manager.Manager.free", "manager.member.held", "manager.member.sharing",
		"worker.Worker.sending",
	}
}

// mayDiffer lists the fields and types that the leak check ignores, because a cluster is meant to keep their content.
func mayDiffer() []string {
	return []string{
		// Settings, counters and who leads.
		"gate.Config", "manager.Config", "worker.Config", "gate.counters", "manager.counters", "worker.counters",
		"rpc.counters", "worker.requests", "store.Leader", "job.Manager", "job.ManagerProfile",
		// State that only the invariant checks of a role need.
		"gate.rules", "queue.Rules", "store.rules", "manager.rules", "worker.rules", "rpc.Node.observer",
		"rpc.Node.traffic",
		// Memory that is used again.
		"core.Mailbox.items", "len(rpc.calls.slots)", "rpc.calls.free", "manager.Manager.encoded",
		"worker.Worker.encoded",
		// Bounded lists that remain after their jobs have expired.
		"gate.members.before", "gate.term.nextTries", "queue.Queue.turns", "manager.Manager.lostWorkers",
		"manager.Manager.idleJobs", "worker.tombstones",
	}
}
