package manager

import (
	"sync/atomic"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// attemptState is the state of an attempt: one worker's run of its part of a workflow.
//
//	allocated ── opened ── starting ─ running ⇄ queried ── finished
//	                │                    │                    │  its worker died, and the gate may lack its last entry
//	                └────── closing ─────┘                 confirming
//	                           │
//	                   awaitingSuccessor ── another attempt takes its place
//
// Each state may also change to ended. An attempt that ended before its share was opened is still closed once the
// gate has opened it.
type attemptState uint8

const (
	stateAllocated         attemptState = iota // it holds cores for a share that the gate has not opened
	stateOpened                                // it may run
	stateStarting                              // a task asks its worker to run it; it may be running already
	stateRunning                               // its worker runs it, or may run it
	stateQueried                               // its job has ended, and a task asks its worker how it ended
	stateFinished                              // its worker ran it to its end; entries may still be in transit
	stateClosing                               // it was given up or stopped early: the gate is asked to close it
	stateConfirming                            // it has finished: the gate is asked to close it if entries are missing
	stateAwaitingSuccessor                     // it is closed, and another attempt may run the rest of its plan
	stateEnded                                 // nothing more is expected of it
)

// attemptEvent is something that changes the state of an attempt.
type attemptEvent uint8

const (
	gateOpens attemptEvent = iota
	runRequested
	workerAwaited // it is opened, and its worker has not registered here yet
	endQueried
	workerAnswers // the worker has responded to a run request or a query
	workerFinishes
	closeRequested
	remainderLeft // the gate has closed it, and a part of its plan has not been run
	attemptEnds
)

// after returns the state after an event. An event that does not apply to the state changes nothing.
func (s attemptState) after(e attemptEvent) attemptState {
	switch {
	case e == gateOpens && s != stateEnded:
		return stateOpened
	case e == runRequested && (s <= stateOpened || s == stateRunning):
		return stateStarting
	case e == endQueried && s == stateRunning:
		return stateQueried
	case e == workerAnswers && s.runs(), e == workerAwaited && s == stateOpened:
		return stateRunning
	case e == workerFinishes && s.mayRun():
		return stateFinished
	case e == closeRequested && s == stateFinished:
		return stateConfirming
	case e == closeRequested && s != stateConfirming:
		return stateClosing
	case e == remainderLeft && s == stateClosing:
		return stateAwaitingSuccessor
	case e == attemptEnds:
		return stateEnded
	}
	return s
}

// mayRun reports whether the attempt runs or may still run: it has neither ended nor been given up.
func (s attemptState) mayRun() bool { return s < stateFinished }

// runs reports whether a worker was asked to run the attempt, and may still be running it.
func (s attemptState) runs() bool { return s >= stateStarting && s.mayRun() }

// done reports whether the manager can say how the attempt ended.
func (s attemptState) done() bool { return s == stateFinished || s == stateEnded }

// origin says whether this manager allocated an attempt or adopted it. It never changes.
type origin uint8

const (
	allocatedHere origin = iota
	adopted              // an earlier manager allocated the attempt, and may have started it
	adoptedEnded         // adopted after the gate had its last entry: the worker is only asked how it ended
)

// reported says which of an attempt's entries, its numbered reports of measurements, have passed through this manager.
type reported uint8

const (
	noEntry reported = iota
	someEntries
	lastEntry
)

// after returns the state after the manager has seen one more entry. final marks the attempt's last entry.
func (r reported) after(final bool) reported {
	if final {
		return lastEntry
	}
	return max(r, someEntries)
}

// attempt is one run of a shard, which is one worker's part of a workflow. The manager's task owns it.
type attempt struct {
	share           *share
	stream          stats.Stream
	shard           protocol.Shard
	workerIndex     int // where its worker was last found in Manager.members, which saves most searches
	origin          origin
	state           attemptState
	rules           *attemptRules // checks the attempt's invariants in simulated runs; nil in production
	over            atomic.Bool   // !state.mayRun(), for the task that calls its worker
	cores           atomic.Uint32 // shard.Cores, for the same task; changes if another workflow takes or frees a core
	beganAt         core.Instant  // latest time at which the gate can have begun the shard's plan
	ahead           uint64        // in a successor: how many arrivals earlier attempts may have sent beyond the plan
	holdsCores      bool          // its cores are not freed yet; also true if it only shares cores
	end             protocol.EndState
	reason          string        // why it ended
	stoppedAt       core.Instant  // by this time its worker has certainly stopped
	counted         *stats.Counts // the attempt's total counts, if known before the gate closes it; else nil
	extractedValues []load.Value  // the values that it has extracted from responses, for later workflows
	successor       *successor    // set in stateAwaitingSuccessor

	reported     reported
	newestWindow int64 // the newest window of the entries that were reported
	applied      bool  // the gate has all its entries, or wants no more; that may be known in any state
}

// assignedTo reports whether the attempt is assigned to worker x in its current incarnation.
func (a *attempt) assignedTo(x *member) bool {
	return a.shard.Worker == x.name && a.shard.Incarnation == x.incarnation
}

// apply changes the state by an event, and reports whether it has changed. Every attempt begins in stateAllocated,
// unless it is adopted.
func (a *attempt) apply(e attemptEvent) bool {
	before := a.state
	a.state = before.after(e)
	a.over.Store(!a.state.mayRun())
	if a.state != stateAwaitingSuccessor {
		a.successor = nil
	}
	a.rules.changed(before)
	return a.state != before
}

// neverRan records that the attempt sent nothing. Otherwise the job's result would have to count all of its due
// requests as possibly sent.
func (a *attempt) neverRan() { a.counted = &stats.Counts{} }

// unconfirmed reports whether the attempt has finished, and the gate may still lack its last entries.
func (a *attempt) unconfirmed() bool { return a.state == stateFinished && !a.applied }

// isLater reports whether the attempt is a successor: it runs the part of the plan that an earlier attempt has left.
func (a *attempt) isLater() bool { return a.stream.Attempt > 1 }

// willReport reports whether more entries of the attempt are expected.
func (a *attempt) willReport() bool {
	return a.reported != lastEntry && a.origin != adoptedEnded && a.state < stateAwaitingSuccessor
}
