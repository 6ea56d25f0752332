package client

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
)

// StatusWithIncident is like Status, but adds the job's incident record, which lists the outages during the job. The
// gate also responds while it cannot write its ledger, so a restart may undo what this status says.
func (c *Client) StatusWithIncident(ctx context.Context, job string) (protocol.JobStatus, error) {
	// Interim also asks for the job's running totals, even from a standby gate.
	request := &protocol.StatusRequest{Job: job, Incident: true, Interim: measured.WantsInterim(ctx)}
	status, err := call[protocol.JobStatus](ctx, c, protocol.MethodStatus, request)
	if err == nil && status.StandsBy != "" { // a standby has responded, with nothing but interim totals
		err = rpc.Errorf(rpc.StandBy, "%s", status.StandsBy)
	}
	if err != nil {
		return status, fmt.Errorf("client: status of %s: %w", job, err)
	}
	return status, nil
}

// incidentSoFar returns the incident record that was pushed last, or nil. It adds the totals so far. If the session has
// lost its gate, it also adds that event, which no gate can record. The caller must hold s.mu.
func (s *Session) incidentSoFar() *incident.Record {
	if s.totals.record == nil {
		return nil
	}
	r, status := *s.totals.record, &s.totals.Status
	r.Planned, r.Sent = status.Planned, status.Totals.Sent()
	gone := errors.Is(s.err, ErrGateGone)
	if !gone && !errors.Is(s.err, ErrNotFinished) {
		return &r
	}
	from := status.Elapsed + s.lastMessage.Sub(s.statusAt)
	lost := incident.Event{Kind: incident.GateLost, From: incident.MillisOf(from), Ongoing: gone}
	lost.Until = lost.From
	if !gone { // the gate was down at least until the last failed call, perhaps until the next call
		lost.Until += incident.MillisOf(max(s.failedAt.Sub(s.lastMessage), 0))
	}
	kept := min(len(r.Events), incident.MaxEvents-1)
	r.Omitted += uint32(len(r.Events) - kept)
	r.Events = append(slices.Clip(r.Events[:kept]), lost)
	return &r
}
