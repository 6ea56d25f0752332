package worker

import (
	"log/slog"
	"sync/atomic"

	"github.com/windtunnel/windtunnel/core/role"
)

// counters count what a worker refused, dropped or found inconsistent.
type counters struct {
	reportsUnsent  atomic.Uint64
	callsFailed    atomic.Uint64
	entriesDropped atomic.Uint64
	runsRefused    atomic.Uint64
	staleRefused   atomic.Uint64
	runsDeclined   atomic.Uint64
	attemptsCutOff atomic.Uint64
	valuesDropped  atomic.Uint64
}

// logValue returns the non-zero counters, for the log.
func (c *counters) logValue(commands *role.Commands) slog.Value {
	return role.CounterGroup(c.list(commands)...)
}

// list returns all counters.
func (c *counters) list(commands *role.Commands) []role.Counter {
	return []role.Counter{
		{Name: "commands_refused", Count: &commands.Refused}, // the queue was full
		{Name: "reports_unsent", Count: &c.reportsUnsent},    // they are sent again
		{Name: "calls_failed", Count: &c.callsFailed},        // calls to the manager, which are repeated
		{Name: "entries_dropped", Count: &c.entriesDropped},  // no gate acknowledged them in time
		{Name: "runs_refused", Count: &c.runsRefused},        // load that could not be run
		{Name: "stale_refused", Count: &c.staleRefused},      // requests with a stale fencing token
		{Name: "runs_declined", Count: &c.runsDeclined},      // load refused during a shutdown
		{Name: "attempts_cut_off", Count: &c.attemptsCutOff}, // stopped because no manager responded
		{Name: "values_dropped", Count: &c.valuesDropped},    // too many values for dependent workflows
	}
}
