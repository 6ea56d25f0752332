package gate

import (
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core/gate/internal/job"
	"github.com/windtunnel/windtunnel/core/role"
)

// counters count what a gate refused, gave up or received out of order.
type counters struct {
	job.Counters
	relaysUnregistered atomic.Uint64
	entriesQueueFull   atomic.Uint64
	entriesUnknown     atomic.Uint64
	pushSendsFailed    atomic.Uint64
	subscribersGone    atomic.Uint64
	dispatchesFailed   atomic.Uint64
	submitsRefused     atomic.Uint64
	marksUnsent        atomic.Uint64
	stopsDropped       atomic.Uint64
	replayDropped      atomic.Uint64

	commits writes
}

// writes counts what was written to the ledger, and the time that it took.
type writes struct{ number, nanoseconds atomic.Uint64 }

func (w *writes) add(took time.Duration) {
	w.number.Add(1)
	w.nanoseconds.Add(uint64(took))
}

// list returns all counters.
func (c *counters) list() []role.Counter {
	return []role.Counter{
		{Name: "relays_unregistered", Count: &c.relaysUnregistered}, // reports from a manager that has not registered
		{Name: "entries_queue_full", Count: &c.entriesQueueFull},    // dropped entries, which their workers send again
		{Name: "entries_unknown", Count: &c.entriesUnknown},         // entries of jobs that this gate does not know
		{Name: "transitions_refused", Count: &c.TransitionsRefused}, // changes of state that are not allowed
		{Name: "pushes_failed", Count: &c.PushesFailed},             // too large, so sent without quantiles
		{Name: "push_sends_failed", Count: &c.pushSendsFailed},      // failed calls to clients
		{Name: "subscribers_gone", Count: &c.subscribersGone},       // clients that were given up
		{Name: "dispatches_failed", Count: &c.dispatchesFailed},     // calls to managers, which are retried
		{Name: "submits_refused", Count: &c.submitsRefused},         // invalid, or there was no room
		{Name: "results_duplicate", Count: &c.ResultsDuplicate},     // results that were received twice
		{Name: "results_conflict", Count: &c.ResultsConflict},       // results that contradict an earlier result
		{Name: "results_stale", Count: &c.ResultsStale},             // results with an outdated fencing token
		{Name: "marks_unsent", Count: &c.marksUnsent},               // acknowledgements that could not be sent
		{Name: "values_refused", Count: &c.ValuesRefused},           // provided values over their bounds
		{Name: "stops_dropped", Count: &c.stopsDropped},             // too many cancellations waited for the ledger
		{Name: "jobs_unattended", Count: &c.Unattended},             // cancelled because no client followed
		{Name: "replay_dropped", Count: &c.replayDropped},           // pushes that a returning client cannot get
	}
}
