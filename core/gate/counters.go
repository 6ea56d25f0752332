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
	managersDisplaced  atomic.Uint64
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
		{Name: "relays_unregistered", Count: &c.relaysUnregistered},
		{Name: "entries_queue_full", Count: &c.entriesQueueFull},
		{Name: "entries_unknown", Count: &c.entriesUnknown},
		{Name: "transitions_refused", Count: &c.TransitionsRefused},
		{Name: "pushes_failed", Count: &c.PushesFailed},
		{Name: "push_sends_failed", Count: &c.pushSendsFailed},
		{Name: "subscribers_gone", Count: &c.subscribersGone},
		{Name: "dispatches_failed", Count: &c.dispatchesFailed},
		{Name: "submits_refused", Count: &c.submitsRefused},
		{Name: "results_duplicate", Count: &c.ResultsDuplicate},
		{Name: "results_conflict", Count: &c.ResultsConflict},
		{Name: "results_stale", Count: &c.ResultsStale},
		{Name: "marks_unsent", Count: &c.marksUnsent},
		{Name: "values_refused", Count: &c.ValuesRefused},
		{Name: "managers_displaced", Count: &c.managersDisplaced},
		{Name: "jobs_unattended", Count: &c.Unattended},
		{Name: "replay_dropped", Count: &c.replayDropped},
	}
}
