package protocol

// JobState is the state of a job. The last five are terminal: a job reaches one of them and never leaves it.
type JobState uint8

// The states of a job. A datacenter is "whole" once the gate has its result and expects no more entries from it.
const (
	JobUnknown     JobState = iota
	JobSubmitted            // accepted, nothing dispatched
	JobQueued               // no room for it yet
	JobDispatching          // datacenters are allocating cores
	JobRunning              // at least one attempt was opened
	JobCompleting           // at least one datacenter is whole; the gate waits for the other datacenters
	JobCompleted            // every datacenter is whole
	JobFailed               // nothing could run
	JobCancelled            // cancelled before it ended
	JobTimeout              // its deadline passed and no datacenter is whole
	JobPartial              // its deadline or result wait passed and some datacenter is whole
)

func (s JobState) String() string {
	names := [...]string{"UNKNOWN", "SUBMITTED", "QUEUED", "DISPATCHING", "RUNNING", "COMPLETING",
		"COMPLETED", "FAILED", "CANCELLED", "TIMEOUT", "PARTIAL"}
	return name(names[:], int(s))
}

// Terminal reports whether the job has ended.
func (s JobState) Terminal() bool { return s >= JobCompleted }

// Known reports whether this version knows the state.
func (s JobState) Known() bool { return s > JobUnknown && s <= JobPartial }

// EndState is how one attempt, or one datacenter's share of a workflow, ended.
type EndState uint8

// The end states.
const (
	EndUnknown   EndState = iota
	EndCompleted          // the plan ran to its end
	EndFailed             // the engine or the dispatch failed
	EndStopped            // stopped on request: the job ended or was cancelled
	EndCutOff             // the worker stopped by itself: nobody acknowledged its heartbeats
	EndLost               // the worker died
	EndLeft               // the worker shut down, and left the rest of its plan to another worker
	EndSkipped            // it never started: a workflow that it waits for did not complete
	EndCancelled          // its job was cancelled
)

func (s EndState) String() string {
	names := [...]string{"UNKNOWN", "COMPLETED", "FAILED", "STOPPED", "CUT OFF", "LOST", "LEFT", "SKIPPED",
		"CANCELLED"}
	return name(names[:], int(s))
}

// WorkflowState is the state of a workflow of a job. The last five states are terminal.
type WorkflowState uint8

// The states of a workflow.
const (
	WorkflowUnknown    WorkflowState = iota
	WorkflowPending                  // other workflows must complete first, or its turn has not come
	WorkflowDispatched               // datacenters are allocating cores
	WorkflowRunning                  // its attempts are open
	WorkflowCompleted                // every datacenter is whole and ran to its end
	WorkflowFailed                   // no datacenter ran it to its end
	WorkflowCancelled                // its job was cancelled
	WorkflowSkipped                  // a workflow that it waits for did not complete
	WorkflowPartial                  // some datacenters ran it to its end
)

func (s WorkflowState) String() string {
	names := [...]string{"UNKNOWN", "PENDING", "DISPATCHED", "RUNNING", "COMPLETED", "FAILED", "CANCELLED",
		"SKIPPED", "PARTIAL"}
	return name(names[:], int(s))
}

// Ended reports whether the state is terminal.
func (s WorkflowState) Ended() bool { return s >= WorkflowCompleted }

// LostPolicy is what happens to a lost worker's load.
type LostPolicy uint8

// The policies.
const (
	LostRedispatch LostPolicy = iota // another attempt runs the rest of the lost worker's plan
	LostDegrade                      // the other workers continue, and the rest of that plan is not sent
	LostFail                         // the job fails
)

func (p LostPolicy) String() string {
	names := [...]string{"redispatch", "degrade", "fail"}
	return name(names[:], int(p))
}

// Known reports whether this version knows the policy.
func (p LostPolicy) Known() bool { return p <= LostFail }

func name(names []string, i int) string {
	if i < len(names) {
		return names[i]
	}
	return "?"
}
