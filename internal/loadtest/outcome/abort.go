package outcome

import (
	"strings"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/threshold"
)

// A client aborts a job by cancelling it, and the gate records only the reason for the cancellation. So the reason has
// a fixed form, from which all other viewers of the job reach the same verdict. Clients of all versions write this
// form.

// Unguarded is the prefix of the cancellation reason that a client gives when it cannot check the thresholds that are
// marked `or abort`.
const Unguarded = "`or abort` cannot be checked"

// byInterimSuffix ends the reason if the threshold was crossed by interim totals, which may lack some workers.
const byInterimSuffix = ", by interim totals"

// AbortReason returns the reason with which a client cancels a job whose threshold is crossed.
func AbortReason(crossed *results.Threshold, byInterim bool) string {
	if byInterim {
		return crossed.Finding() + byInterimSuffix
	}
	return crossed.Finding()
}

// recognizeAbort parses the reason for a job's cancellation. If another client has aborted the job because of one of
// the thresholds in t, it records that in e.
func (e *Ending) recognizeAbort(t *threshold.Set) {
	if e.Result.State != protocol.JobCancelled || e.Aborted != nil || e.Unguarded || e.Interrupted {
		return
	}
	reason, byInterim := strings.CutSuffix(strings.TrimPrefix(e.Result.Message, "cancelled: "), byInterimSuffix)
	e.Unguarded = strings.HasPrefix(reason, Unguarded)
	for i := range t.Conditions {
		c := &t.Conditions[i]
		rest, hasName := strings.CutPrefix(reason, c.Name+" is ")
		if seen, hasBound := strings.CutSuffix(rest, ", must be "+c.Bound); c.Abort && hasName && hasBound {
			e.ByInterim, e.Aborted = byInterim, &results.Threshold{
				Name: c.Name, Limit: c.Bound, Seen: seen, Crossed: true, InFlight: strings.HasPrefix(seen, atLeast),
			}
		}
	}
}
