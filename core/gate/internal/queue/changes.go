package queue

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/fact"
)

// Add queues a start: a set of workflows that begin together.
func (q *Queue) Add(s *Start) {
	q.starts = append(q.starts, s)
	q.Update()
}

// Remove removes a start that has ended.
func (q *Queue) Remove(s *Start) {
	q.starts = slices.DeleteFunc(q.starts, func(other *Start) bool { return other == s })
	q.Update()
}

// Drop removes all starts of a job that will start no further workflow, and wakes them.
func (q *Queue) Drop(j *Job) {
	q.starts = slices.DeleteFunc(q.starts, func(s *Start) bool {
		if s.Job == j {
			q.Note(fact.StartDropped{Job: j.ID, Workflow: s.Workflow})
			s.Wake()
		}
		return s.Job == j
	})
	q.Update()
}

// Restore gives a restored job the targets, the services under load, that it had reserved at the previous gate.
func (q *Queue) Restore(j *Job) { q.noteTaken(q.take(j)) }

// Release frees the targets of a job that has ended.
func (q *Queue) Release(j *Job) {
	q.holds = slices.DeleteFunc(q.holds, func(h hold) bool {
		if h.job == j {
			q.Note(fact.TargetFreed{Job: j.ID, Target: h.target})
		}
		return h.job == j
	})
	q.Update()
}

// Turn reports whether a start has its turn, and must now request cores. If not, it returns the start's position in the
// queue and why it waits. missing is true if one of its datacenters is absent or too small.
func (q *Queue) Turn(s *Start) (has bool, place uint32, why string, missing bool) {
	if s.place <= 1 {
		q.Update() // a manager may have fallen silent: the head of the queue checks that for all starts
	}
	s.requested = s.requested || s.hasTurn
	switch s.why {
	case waitDatacenter:
		for _, datacenter := range s.Job.Datacenters {
			why = cmp.Or(why, q.missing(s, datacenter))
		}
	case waitTarget:
		why = "waiting for the job that has its target " + strings.Join(s.Job.Targets, ", ")
	case waitTurn:
		why = "waiting for those before it"
	case waitNothing, waitRoom:
	}
	return s.hasTurn, s.place, why, s.why == waitDatacenter
}

// Granted records that a datacenter has allocated cores for a start, or may have.
func (q *Queue) Granted(s *Start) {
	if !s.HoldsCores {
		q.Serve(s.Job.Group) // the group of the job's owner has now had its turn
	}
	s.HoldsCores, s.lacksRoom = true, false
	q.Update()
}

// Refused records that a datacenter has no room for a start. It returns a message if the datacenter is absent or too
// small, and "" if its cores are only busy.
func (q *Queue) Refused(s *Start, datacenter string) (missing string) {
	s.requested, s.lacksRoom = false, true
	q.Update()
	return q.missing(s, datacenter)
}

// RoomChanged wakes the starts that a datacenter has refused, since they may fit now.
func (q *Queue) RoomChanged() {
	for _, s := range q.starts {
		if s.lacksRoom {
			s.Wake()
		}
	}
	q.Update()
}

// missing returns a message if a datacenter has no manager, or too few cores for a start even when idle. Otherwise it
// returns "".
func (q *Queue) missing(s *Start, datacenter string) string {
	switch r := q.Room(datacenter); {
	case !r.There: // There: the datacenter has a manager that accepts new work
		return fmt.Sprintf("waiting for datacenter %s, which has no manager", datacenter)
	case r.Cores == 0:
		return fmt.Sprintf("waiting for a worker to join: datacenter %s has no workers", datacenter)
	case r.Cores < s.Cores:
		return fmt.Sprintf("waiting for workers to join: %d cores are needed at once in datacenter %s, which has %d",
			s.Cores, datacenter, r.Cores)
	}
	return ""
}

// Update decides whose turn it is, and wakes the starts that are affected. Call it when a datacenter has changed.
func (q *Queue) Update() {
	changed, taken := q.updateTurns()
	q.Rules.check(q)
	// Sort waiting starts first, so that the trace shows a start losing its turn before another gets it.
	slices.SortStableFunc(changed, func(a, b *Start) int {
		return cmp.Compare(min(b.place, 1), min(a.place, 1))
	})
	q.noteTaken(taken)
	for _, s := range changed {
		j := s.Job
		queued := fact.StartQueued{
			Job: j.ID, Workflow: s.Workflow, Priority: j.Priority, Order: j.Order, Owner: j.Group,
			Datacenters: j.Datacenters,
		}
		switch {
		case s.HoldsCores, s.requested && s.why == waitNothing: // s began earlier, so no later start can overtake it
			q.Note(queued)
		case s.hasTurn && !s.lacksRoom:
			q.Note(fact.StartBegan{
				Job: j.ID, Workflow: s.Workflow, Priority: j.Priority, Order: j.Order, Owner: j.Group,
				Datacenters: j.Datacenters,
			})
		default:
			queued.Place, queued.Why = s.place, string(s.why)
			q.Note(queued)
		}
		if s.changed { // do not wake a start if only its position has changed, or each removal would wake all starts
			s.Wake()
		}
	}
}

func (q *Queue) noteTaken(taken []hold) {
	for _, h := range taken {
		q.Note(fact.TargetTaken{Job: h.job.ID, Target: h.target, Shared: h.shared})
	}
}

// String says how much the queue holds.
func (q *Queue) String() string {
	return fmt.Sprintf("%d starts and %d targets", len(q.starts), len(q.holds))
}
