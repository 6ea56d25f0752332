package invariant

import (
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
)

// Each case is a history of facts, and a part of the error that the invariant must return, or "" if it must hold. The
// helper by(node, time, facts...) returns a history in which that node records the facts at that time.
func TestJobsAreWhatTheirClientsSubmitted(t *testing.T) {
	spec := protocol.JobSpec{
		Priority: 3, Datacenters: []string{"dc-a"}, Deadline: 20 * time.Second, ResultWait: 5 * time.Second,
		Extensions: 1, Extension: 4 * time.Second,
	}
	first := history{func(s *Audit, _ func(check.Observation)) { // the submission of the job
		s.Shape.Certificates = true
		s.submissions = append(s.submissions, submittedJob{"j1", "c1", spec})
	}}
	queued := func(change func(*fact.StartQueued)) history {
		f := fact.StartQueued{Job: "j1", Priority: 3, Owner: "c1", Datacenters: []string{"dc-a"}}
		change(&f)
		return by("g1", 0, f)
	}
	same := func(*fact.StartQueued) {}
	plans := func(deadline, wait time.Duration) history {
		return by("g1", 0, fact.Planned{Job: "j1", Deadline: deadline, ResultWait: wait})
	}
	runs := fact.WorkflowMoved{Job: "j1", Workflow: "wf", To: protocol.WorkflowRunning}
	ran := fact.WorkflowMoved{Job: "j1", Workflow: "wf", From: protocol.WorkflowRunning, To: protocol.WorkflowCompleted}
	load := append(by("g1", time.Second, runs), by("w-a1", 2*time.Second, fact.LoadAccepted{Stream: aStream})...)
	ends := func(after time.Duration, state protocol.JobState) history {
		return by("g1", 2*time.Second+after, became(protocol.JobRunning, state))
	}
	extended := by("g1", 3*time.Second, fact.Extended{Job: "j1", By: time.Hour})
	historyTests{
		{"as submitted", []history{first, plans(20*time.Second, 5*time.Second), queued(same)}, ""},
		{"another priority", []history{first, queued(func(f *fact.StartQueued) { f.Priority = 0 })},
			"has priority 0, c1 submitted 3"},
		{"another owner", []history{first, queued(func(f *fact.StartQueued) { f.Owner = "c2" })},
			`belongs to "c2", c1 submitted it`},
		{"other datacenters", []history{first, queued(func(f *fact.StartQueued) { f.Datacenters = nil })},
			"runs in [], c1 submitted [dc-a]"},
		{"a shared target", []history{first, by("g1", 0, fact.TargetTaken{Job: "j1", Target: "t", Shared: true})},
			"shares its targets: true"},
		{"later deadline", []history{first, plans(time.Hour, 5*time.Second)}, "a deadline of 1h0m0s, c1 submitted 20s"},
		{"a shorter wait for results", []history{first, plans(20*time.Second, 0)}, "waits 0s for results"},
		{"in time", []history{first, load, ends(20*time.Second, protocol.JobTimeout)}, ""},
		{"too late", []history{first, load, ends(25*time.Second, protocol.JobTimeout)}, "was promised 20s"},
		{"too late, with another workflow that waits", []history{first, load, by("g1", 27*time.Second, ran),
			ends(40*time.Second, protocol.JobPartial)}, "was promised 20s"},
		{"the next workflow waits in the queue", []history{first, load, by("g1", 9*time.Second, ran),
			ends(40*time.Second, protocol.JobPartial)}, ""},
		{"extended", []history{first, load, extended, ends(25*time.Second, protocol.JobCompleted)}, ""},
		{"extended by too much", []history{first, load, extended, ends(30*time.Second, protocol.JobCompleted)},
			"was promised 24s"},
		{"extended too often", []history{first, load, extended, extended, ends(9*time.Second, protocol.JobCompleted)},
			"with 2 extensions"},
		{"cancelled late", []history{first, load, ends(29*time.Second, protocol.JobCancelled)}, ""},
	}.test(t, newAsSubmitted) // the invariant that the gate runs each job with its submitted settings
}
