package manager

import (
	"sync/atomic"

	"github.com/windtunnel/windtunnel/core/role"
)

// counters count what a manager refused, dropped, gave up or found inconsistent.
type counters struct {
	reportsDropped     atomic.Uint64
	relaysUnsent       atomic.Uint64
	marksUnsent        atomic.Uint64
	callsFailed        atomic.Uint64
	dispatchesRefused  atomic.Uint64
	unsyncedRefused    atomic.Uint64
	displacedRefused   atomic.Uint64
	staleRefused       atomic.Uint64
	stopsDropped       atomic.Uint64
	unknownJobsStopped atomic.Uint64
	attemptsLost       atomic.Uint64
	attemptsNext       atomic.Uint64
	nextRefused        atomic.Uint64
	endsUnknown        atomic.Uint64
	runsRefused        atomic.Uint64
}

// Counters returns the manager's counters, for monitoring. Any task may call it.
func (m *Manager) Counters() []role.Counter {
	c := &m.counters
	return []role.Counter{
		{Name: "commands_refused", Count: &m.commands.Refused},           // the queue was full
		{Name: "registrations_refused", Count: &m.registrations.Refused}, // the queue was full
		{Name: "heartbeats_refused", Count: &m.heartbeats.Refused},       // the queue was full
		// No room in the buffer; workers send the reports again.
		{Name: "reports_dropped", Count: &c.reportsDropped},
		// Failed relays to the gate; workers send the reports again.
		{Name: "relays_unsent", Count: &c.relaysUnsent},
		{Name: "marks_unsent", Count: &c.marksUnsent},             // acknowledgements that could not be sent
		{Name: "calls_failed", Count: &c.callsFailed},             // failed RPCs, which are retried
		{Name: "dispatches_refused", Count: &c.dispatchesRefused}, // dispatches that this manager has refused
		// Requests refused before a restarted manager knew all jobs.
		{Name: "unsynced_refused", Count: &c.unsyncedRefused},
		{Name: "displaced_refused", Count: &c.displacedRefused}, // heartbeats of replaced workers
		{Name: "stale_refused", Count: &c.staleRefused},         // requests with an outdated fencing token
		// Cancellations dropped because too many waited to be stored.
		{Name: "stops_dropped", Count: &c.stopsDropped},
		// Workers that were told to stop the load of an unknown job.
		{Name: "strangers_stopped", Count: &c.unknownJobsStopped},
		{Name: "attempts_lost", Count: &c.attemptsLost}, // attempts whose worker was lost
		{Name: "attempts_next", Count: &c.attemptsNext}, // attempts that another worker has taken over
		// Successor attempts that the gate has refused.
		{Name: "next_refused", Count: &c.nextRefused},
		{Name: "ends_unknown", Count: &c.endsUnknown}, // workers' reports of the end of an unknown attempt
		{Name: "runs_refused", Count: &c.runsRefused}, // attempts that a worker has refused to run
	}
}
