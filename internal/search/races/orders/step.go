// Package orders enumerates the orders in which the statements of some requests can reach their databases.
//
// An order is a list of Steps. Two orders are equivalent if they differ only by swaps of neighbours that do not
// conflict, and a Search runs one order of each class. It plans from the steps that have run, so a request may send
// other statements in each order. Whatever keeps it from claiming that it has run them all is a Bound.
//
// Nothing here does I/O or reads a clock. Package sequencer carries out the orders.
//
//simvet:outside it plans the runs of real programs
package orders

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/search/races/footprint"
)

// Step lets one request continue until its next statement has run or is blocked, or until it ends.
type Step struct {
	Request   int
	Enabled   []int               // the requests that could have taken this step, sorted
	Label     string              // the verb and the tables of the statement, or empty
	Footprint footprint.Footprint // the data that the statement reads and writes
	After     []int               // the indexes of steps that have unblocked the request
	// Caveat is a reason to doubt that all orders are found. It becomes the Bound of the search if the step conflicts
	// with a step of another request. The caveat Timed becomes the Bound only if both requests have that caveat.
	Caveat Bound
	Commit Commit
}

// Commit says when a write outside of a transaction commits.
type Commit uint8

// The zero value is for all other steps.
const (
	Deferrable   Commit = iota + 1 // in the same step
	Deferred                       // in the next step of the request
	Undeferrable                   // in the same step, because the server or the statement allows nothing else
)

// ClockLabel is the label of a step that lets a request read the time, and ends before its statement arrives.
const ClockLabel = "clock"

// A Picker returns which of the enabled requests takes the next step. steps are the steps so far, which will not change
// any more.
type Picker func(steps []Step, enabled []int) int

// Trace is an order that has ended.
type Trace struct {
	Steps      []Step
	Bound      Bound
	Overlapped bool // two requests have had statements under way at once
	// Ambiguous says that a write may or may not belong to a request: it has come while the request was running, but
	// the idle service sends the same write.
	Ambiguous bool
	// Lacking says that a request has so far left out a statement that it had sent in a newly started cluster. A
	// cluster is the simulated service with its databases. An earlier group in this cluster may have changed the
	// service's memory.
	Lacking bool
	// WritesLate says that the service writes after its responses, and that the serial runs in its cluster do not wait
	// for these writes.
	WritesLate bool
}

// A Director decides which orders a cluster runs: a Search, or a Replay.
type Director interface {
	// Started notes that the group begins in another cluster.
	Started()
	// Next returns the next order, or nil. age is the cluster's age, in virtual time. After the last order, the
	// service is watched for work that it does later.
	Next(age time.Duration) (pick Picker, isLast bool)
	// Defers reports whether the Deferrable statement with a label gets a second step in the current order.
	Defers(label string) bool
	// OrdersClock reports whether the current order has steps with the ClockLabel.
	OrdersClock() bool
	// Judge takes the result of the order that Next has returned last.
	Judge(Trace, control.Judgement)
}

// Bound says why some orders may not have been run. It is empty if there is no such reason.
type Bound string

// The bounds. Their texts are shown to the user.
const (
	Memory        Bound = "the service keeps state outside its databases"
	Waiting       Bound = "a request waits within the service"
	Sequential    Bound = "only one request at a time reaches the databases"
	Parallel      Bound = "a request sends several statements at once"
	Multiplexed   Bound = "requests share a connection"
	Autocommit    Bound = "a commit cannot be a step of its own"
	Timed         Bound = "a request polls, takes a lease or times out"
	Background    Bound = "background work uses the same data"
	NotRepeatable Bound = "the same order gives other statements or results"
	Unchecked     Bound = "some orders could check nothing"
	Unreadable    Bound = "the statements cannot be read"
	TooLong       Bound = "the requests have too many statements"
	TooMany       Bound = "there are more than --orders"
	NoTime        Bound = "no time was left"
	Aborted       Bound = "the cluster could not be reused"
)

// pickSerially lets the latest request continue if it can.
func pickSerially(steps []Step, enabled []int) int {
	if len(steps) > 0 && slices.Contains(enabled, steps[len(steps)-1].Request) {
		return steps[len(steps)-1].Request
	}
	return enabled[0]
}

// lockstep lets the requests take turns.
func lockstep(steps []Step, enabled []int) int {
	next := slices.IndexFunc(enabled, func(r int) bool { return len(steps) == 0 || r > steps[len(steps)-1].Request })
	return enabled[max(next, 0)]
}
