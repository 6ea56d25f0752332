package control

import (
	"encoding/json"
	"os"
)

// The actions that SerialEquivalence and RetrySafety of package sim/cluster request from the host.
const (
	// GetShared asks for a result that all runs of a test share. The first request for a Request.Shared runs the test
	// once more, without delays and faults, to compute it: see AssignedShared. Reply.Output has the result, and
	// Reply.Absent means that the additional run has written no result.
	GetShared Action = "get shared"
	// BeginSlowReplies lets the run delay a few replies of databases, so that other requests can overtake the request
	// that waits for such a reply.
	BeginSlowReplies Action = "begin slow replies"
	// EndSlowReplies ends these delays. Reply.Delayed is the sum of the long delays that the run has injected.
	// Order.Conflict says that a database has reported a deadlock, a serialization failure or a violated constraint.
	EndSlowReplies Action = "end slow replies"
)

// MaxShared is the size of the largest shared result, in bytes.
const MaxShared = 4 << 20

// Shared identifies a result that all runs of a test share.
type Shared struct {
	Test string `json:"test"` // Test is the name of the test or subtest.
	Key  string `json:"key"`  // Key tells the test what to compute.
}

// SharedTask tells a run to compute a shared result.
type SharedTask struct {
	Shared
	File string `json:"file"` // The test writes the result to this file.
}

// SharedVariable is set in the environment of a test that has a SharedTask.
const SharedVariable = "WINDTUNNEL_SHARED"

// Variable returns the task as an environment variable, NAME=VALUE.
func (t SharedTask) Variable() string {
	text, _ := json.Marshal(t) // Strings always encode.
	return SharedVariable + "=" + string(text)
}

// AssignedShared returns the task of this process, if it exists only to compute a shared result.
func AssignedShared() (t SharedTask, ok bool) {
	text, ok := os.LookupEnv(SharedVariable)
	ok = ok && json.Unmarshal([]byte(text), &t) == nil
	return t, ok
}
