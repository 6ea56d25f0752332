package observe

import (
	"errors"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/role"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// staleAfter is how old a job's figures may be before the live view marks them as stale.
const staleAfter = 5 * time.Second

// polls is what the polls of a gate have shown of a job so far.
type polls struct {
	status    protocol.JobStatus // the newest status
	failure   error              // the error of the last poll
	responded time.Time          // when a poll last succeeded
	advanced  time.Time          // when the totals last changed, or the job was last seen not running
}

// record records a poll. pushed is the newest status that the session has received, which is used if the poll has
// failed.
func (p *polls) record(now time.Time, status protocol.JobStatus, err error, pushed protocol.JobStatus) {
	p.failure = err
	switch {
	case err == nil:
		p.responded = now
	case pushed.State != protocol.JobUnknown && pushed.Version >= p.status.Version:
		status = pushed
		status.Measured = p.status.Measured
	default:
		status = p.status
	}
	if p.advanced.IsZero() || status.Version != p.status.Version || !isRunning(&p.status) {
		p.advanced = now
	}
	p.status = status
}

// isRunning reports whether workers are running the load of a job. They then report every window, even while the job is
// paused.
func isRunning(s *protocol.JobStatus) bool {
	for _, w := range s.Workflows {
		if w.State == protocol.WorkflowRunning {
			return s.State == protocol.JobRunning
		}
	}
	return false
}

// staleness returns why the figures are not current, or "". silence is how long the session has received nothing.
func (p *polls) staleness(now time.Time, silence, window time.Duration) string {
	silence = min(silence, now.Sub(p.responded))
	unchanged := now.Sub(p.advanced)
	switch {
	case errors.Is(p.failure, rpc.StandBy):
		return "the gate stands by: " + role.Reason(p.failure)
	case p.failure != nil && silence >= staleAfter:
		return fmt.Sprintf("the gate has not responded for %v", silence.Round(time.Second))
	case p.status.LedgerFailing >= staleAfter:
		return fmt.Sprintf("the gate has not written its ledger for %v", p.status.LedgerFailing.Round(time.Second))
	case isRunning(&p.status) && unchanged >= staleAfter+2*window:
		return fmt.Sprintf("no worker has reported for %v", unchanged.Round(time.Second))
	}
	return ""
}
