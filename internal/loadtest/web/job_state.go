package web

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/version"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
	"github.com/windtunnel/windtunnel/internal/loadtest/criteria"
	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// StateOf returns the state of a running job, for a page. first is its status until the session has caught up with it.
// started is when the job was accepted; if it is zero, the newest status is taken to be current.
func StateOf(
	gate *client.Client, s *client.Session, name string, first protocol.JobStatus, started time.Time,
	judged criteria.Criteria, recorder *series.Recorder,
) Result {
	var totals atomic.Pointer[measured.Totals] // the newest that the gate has reported
	return func() *results.Document {
		books := s.Books() // Read the books first: if they are final, so is the result that is read next.
		result, status := s.ResultSoFar(), books.Status
		if books.Final == nil {
			if status.State == protocol.JobUnknown || status.Version < first.Version {
				status = first
			}
			ctx, cancel := context.WithTimeout(context.Background(), updateInterval/2)
			defer cancel()
			// Pushes lack the measured totals.
			if asked, err := gate.StatusWithIncident(ctx, s.Job()); err == nil {
				status = asked
				totals.Store(asked.Measured)
			}
			status.Measured = totals.Load()
			result = withStatus(result, status)
		}
		result.Name = name
		now := outcome.Ending{
			Result: &result, Status: status, Started: started, Course: recorder, Windtunnel: version.String(),
			Plan: judged.Plan, WarmUp: judged.Thresholds.WarmUp,
		}
		if books.Final == nil {
			now.Thresholds = outcome.SoFar(judged.Thresholds, recorder, result.Measured)
		} else if judged.Plan != nil || len(judged.Thresholds.Conditions) > 0 { // a job may have no criteria
			now.Judge(judged.Thresholds)
		}
		if started.IsZero() {
			now.Started = time.Now().Add(-status.Elapsed)
		}
		return now.Document()
	}
}

// withStatus returns an interim result with the state and the counts of a status. A job that has ended is shown as
// completing: without its final accounting, it would be judged as incomplete.
func withStatus(r protocol.JobResult, status protocol.JobStatus) protocol.JobResult {
	r.State, r.Message, r.Planned, r.Elapsed = status.State, status.Message, status.Planned, status.Elapsed
	if r.State.Terminal() {
		r.State = protocol.JobCompleting
	}
	r.Causes, r.Books.Sum.Planned, r.Books.Sum.Applied = status.Causes, status.Planned, status.Totals
	r.Measured = status.Measured
	if status.Requests != nil {
		requests := stats.Requests{Counts: status.Requests.Counts, Causes: status.Requests.Causes}
		if r.Requests != nil {
			requests.Measures = r.Requests.Measures
		}
		r.Requests = &requests
	}
	return r
}
