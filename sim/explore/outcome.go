package explore

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/identity"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// Outcome is the result of one run. Trace, Choices, Judged and Isolated are set only if the run was asked to keep its
// trace. All other fields are always set.
type Outcome struct {
	Failure *Failure      // nil: nothing failed
	Hash    uint64        // the trace's hash: identifies the run, for one binary on one architecture
	Steps   uint64        // scheduling decisions
	Virtual time.Duration // duration of the run on its own clock
	// NonDefault is the number of non-default choices, if the Body that made the run knows it. Of several runs that
	// fail in the same way, a campaign with Collect reports the run with the fewest.
	NonDefault int
	// Go is the Go release that has built the program, if the run took place in other processes. Such a run may depend
	// on that release, on the CPU, and on the settings whose names begin with "server ".
	Go string

	Config   []Setting // the configuration that the run drew, in the order drawn
	Reached  []Count   // coverage states, by name
	Faults   []Fault   // by kind
	Rare     []Branch  // points at which rare branches may be taken, by name
	Unknown  []string  // checks that ran out of time, and so neither held nor failed
	Vacuous  []string  // describes the checks that had nothing to judge
	Undone   []string  // workloads that have not returned; empty after a failure
	Panics   []string  // tasks stopped in a deferred call during a panic; empty after a failure
	Random   bool      // a node has called Env.Rand; false after a failure
	SharedAt string    // the line at which test code first shared memory unsynchronized; empty after a failure

	Unreached  []string    // calls of sim.World.After and Inject that were never due; empty after a failure
	Unordered  []string    // histories of transactions in which the order of some writes was not checked
	SiteFaults []Branch    // faults at single lines of code: Asked if possible there, Taken if injected
	Eventually []Eventual  // conditions that must eventually become true, in the order of their first check
	Watermarks []Watermark // by name
	Assertions []Assertion // the assertions of package assert, in the order of their first call

	Trace   []trace.Event  // includes log lines
	Choices []trace.Choice // the non-default choices, as text, in the order asked
	Sites   []trace.Site   // where tasks waited and acted, in order; only if the trace was kept
	Errors  []trace.Site   // where tasks got errors, in order; only if the trace was kept
	Judged  []Judged       // the histories that were checked for linearizability, in that order

	Isolated []Isolated // the histories of transactions that were checked, in that order
}

func (o Outcome) blocked() bool { return o.Failure != nil && o.Failure.Blocked }

// Failure describes what failed.
type Failure struct {
	// Key is the same from run to run and names the cause: the name of an invariant, or the file:line of an
	// assertion or panic, relative to its module.
	Key string
	// Invariant reports whether Key is the name of an invariant.
	Invariant bool
	// Kind classifies the failure for the Body that reports it, such as "data race". It may be empty. This package
	// passes it on, and neither compares nor stores it.
	Kind string
	// Subtest is the full name of the subtest that has failed, or empty. This package only passes it on.
	Subtest string
	// Function is the function that contains the assertion or panic. Editing a file moves its lines but seldom its
	// functions, so two failures in one function are considered the same.
	Function string
	Message  string
	Who      string // node, or node/task, or empty
	Step     uint64
	At       time.Duration // virtual time since the World's start
	Stack    string        // of a panic, or of a task that blocks
	// Waiting is set for a deadlock or a leak of goroutines. A failure file keeps it.
	Waiting *Waiting
	// Parts is set if windtunnel has composed Message from several facts. A failure file keeps it.
	Parts *Parts
	// Stuck reports that the run made no progress for long. Step and At say since when.
	Stuck bool
	// Blocked reports that the run was aborted because a task blocked outside the simulation. Such a run took
	// seconds and has no trace: it is neither repeated nor shrunk, and has no failure file.
	Blocked bool
}

// Parts has the facts behind a message that tell failures with the same key apart.
type Parts struct {
	// Own is the message without the text about a second failure or about the exit of a node. It is empty if Generated
	// is set.
	Own string `json:"own,omitempty"`
	// Then is the Kind of a second failure that has followed this one, such as a hang after a failed check.
	Then string `json:"then,omitempty"`
	// Generated reports that the message lists generated operations, which differ from run to run.
	Generated bool `json:"generated,omitempty"`
	// Operations has the sorted names of the operations that a program of ops.Check calls concurrently, and of the
	// operations that hang without concurrency.
	Operations []string `json:"operations,omitempty"`
	// Causes has the messages with which the calls of that program panic, or the functions that have started its leaked
	// goroutines.
	Causes []string `json:"causes,omitempty"`
}

// Map returns the parts with edit applied to each text that comes from the test.
func (p Parts) Map(edit func(string) string) Parts {
	p.Own, p.Causes = edit(p.Own), slices.Clone(p.Causes)
	for i, cause := range p.Causes {
		p.Causes[i] = edit(cause)
	}
	return p
}

// Waiting has the places at which goroutines wait for ever.
type Waiting struct{ Places []Wait }

// Wait is a place at which a goroutine waits.
type Wait struct {
	Function string `json:"function"` // for a closure, the function that contains it
	Position string `json:"position"` // FILE:LINE
}

// Same reports whether two failures have the same cause, as far as their keys and functions show.
func (f *Failure) Same(g *Failure) bool {
	if f == nil || g == nil {
		return f == g
	}
	return f.Key == g.Key || identity.Compare(f.parts(), g.parts()) >= identity.Related
}

func (f *Failure) parts() identity.Failure {
	return identity.Failure{Key: f.Key, Invariant: f.Invariant, Function: f.Function, Lacks: identity.Form}
}

// Setting is one value of the configuration that a run drew.
type Setting struct {
	Name  string
	Value string
}

// Assertion is what a run has shown about an assertion of package assert.
type Assertion struct {
	Kind, Name        string // Kind is the name of the function, such as "Always".
	File              string // the place of its first call
	Line              int
	WasTrue, WasFalse bool
}

// Count is the number of times that something named happened.
type Count struct {
	Name  string
	Times uint64
}

// Fault counts how often one kind of fault was injected, and how often it then took effect.
type Fault struct {
	Kind     string
	Injected uint64 // 0 for a kind that was selected, but can affect no node
	Biting   uint64 // the number of effective injections
}

// Eventual counts, for a condition that must eventually become true, the runs in which it did and the runs in which it
// was not judged.
type Eventual struct {
	Name    string
	Held    uint64 // runs in which the condition became true in time
	Excused uint64 // runs in which the condition was not met in time, but was excused
	Early   uint64 // runs that ended before the deadline
}
