package queue

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/internal/roletest"
)

// watched returns a queue with one start (a set of workflows that begin together) for each of the jobs a, b and c, in
// one datacenter. It also returns a function that returns the jobs that were woken since its last call.
func watched() (q *Queue, starts []*Start, woken func() string) {
	q, jobs := fourCoreQueue(), ""
	for i := range uint64(3) {
		s := newStart(i, 0, 1, "x") // the start of the i-th job: priority 0, one core, in datacenter "x"
		s.Wake = func() { jobs += s.Job.ID }
		starts = append(starts, s)
		q.Add(s)
	}
	jobs = ""
	return q, starts, func() (since string) {
		since, jobs = jobs, ""
		return since
	}
}

func TestOnlyTheStartsThatAChangeAffectsAreWoken(t *testing.T) {
	for name, c := range map[string]struct {
		change func(q *Queue, a *Start)
		woken  string // the IDs of the jobs that are woken, in order
	}{
		"nothing changes":      {func(q *Queue, _ *Start) { q.RoomChanged() }, ""},
		"the first is removed": {(*Queue).Remove, "b"},
		"the first is dropped": {func(q *Queue, a *Start) { q.Drop(a.Job) }, "ab"},
		"the first is refused": {func(q *Queue, a *Start) { q.Refused(a, "x") }, "a"},
		"there is more room": {func(q *Queue, a *Start) {
			q.Refused(a, "x")
			q.RoomChanged()
		}, "aa"},
		"the first is granted after a refusal": {func(q *Queue, a *Start) {
			q.Refused(a, "x")
			q.Granted(a)
			q.RoomChanged()
		}, "aa"},
		"the first finds that the manager is gone": {func(q *Queue, a *Start) {
			q.Room = func(string) Room { return Room{} }
			q.Turn(a)
		}, "abc"},
		"a heartbeat shows that the workers are gone": {func(q *Queue, _ *Start) {
			q.Room = func(string) Room { return Room{There: true} } // the manager accepts work, but has no cores
			q.RoomChanged()
		}, "abc"},
	} {
		q, starts, woken := watched()
		c.change(q, starts[0])
		require.Equal(t, c.woken, woken(), name)
	}
}

func TestAStartIsOvertakenOnlyAfterItsRequestWasRefused(t *testing.T) {
	q, starts, _ := watched()
	q.Turn(starts[0])
	q.Add(newStart(3, 9, 1, "x"))
	require.Equal(t, "a", jobsWithTurn(q))
	require.Empty(t, q.Refused(starts[0], "x"))
	require.Equal(t, "d", jobsWithTurn(q))
}

func TestATargetBecomesExclusiveOnceOneOfItsJobsDoesNotShare(t *testing.T) {
	sharing, exclusive := &Job{ShareTarget: true}, &Job{}
	c := claims{}
	c.addTarget("t", sharing)
	c.addTarget("t", sharing)
	require.False(t, c.excludes("t", sharing))
	c.addTarget("t", exclusive)
	require.True(t, c.excludes("t", sharing))
}

// The queue takes turns between groups of jobs, such as the jobs of one owner. It remembers when each group last had
// its turn, for at most MaxGroups groups.
func TestTheQueueRemembersABoundedNumberOfGroups(t *testing.T) {
	var q Queue
	for i := range MaxGroups + 1 {
		q.Serve(fmt.Sprint(i)) // records that this group has had its turn
	}
	require.Len(t, q.turns, 1)
}

func TestOfTwoStartsThatBecomeReadyTogetherOnlyOneTakesTheirTarget(t *testing.T) {
	a, b := newStart(0, 0, 1, "x"), newStart(1, 0, 1, "y")
	a.Job.Targets, b.Job.Targets = []string{"t"}, []string{"t"}
	var seen roletest.Recorder
	q := fourCoreQueue(a, b)
	q.Note = seen.Note
	q.Update()
	require.Equal(t, waitTarget, b.why)
	q.Drop(b.Job)
	q.Release(a.Job)
	require.Equal(t, fact.TargetTaken{Job: "a", Target: "t"}, roletest.Facts[fact.TargetTaken](&seen)[0])
	require.Equal(t, []fact.TargetFreed{{Job: "a", Target: "t"}}, roletest.Facts[fact.TargetFreed](&seen))
	require.Equal(t, []fact.StartDropped{{Job: "b", Workflow: "wf"}}, roletest.Facts[fact.StartDropped](&seen))
}

// When a job of higher priority overtakes, the facts show the overtaken jobs waiting before the new job begins.
func TestALostTurnIsNotedBeforeAnotherStartBegins(t *testing.T) {
	q, _, _ := watched()
	var notes []string
	q.Note = func(event core.Event) {
		switch f := event.(type) {
		case fact.StartBegan:
			notes = append(notes, f.Job+" begins")
		case fact.StartQueued:
			notes = append(notes, fmt.Sprint(f.Job, " waits at ", f.Place))
		}
	}
	q.Add(newStart(3, 9, 1, "x"))
	require.Equal(t, []string{"a waits at 1", "b waits at 2", "c waits at 3", "d begins"}, notes)
}

func TestTheFirstJobsOfAllGroupsWaitBeforeTheSecondOnes(t *testing.T) {
	q := fourCoreQueue()
	submit := submitter(q)
	for _, group := range "aaabbc" {
		submit(string(group), 0, "x")
	}
	another := *q.starts[0] // A job with two starts still gets only one turn in its group.
	another.Nth = 1         // the position of the start's workflow in its job
	q.Add(&another)
	order := ""
	for _, s := range q.starts {
		order += s.Job.Group
	}
	require.Equal(t, "aabcaba", order)
}
