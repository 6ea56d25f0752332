package client

import (
	"context"
	"fmt"

	"github.com/windtunnel/windtunnel/core/protocol"
)

// StatusWithIncident is Status with the job's incident record, which is nil from a gate of an earlier version. The gate
// also responds while it cannot write its ledger, so a restart may undo what this status says.
func (c *Client) StatusWithIncident(ctx context.Context, job string) (protocol.JobStatus, error) {
	request := &protocol.StatusRequest{Job: job, Incident: true}
	status, err := call[protocol.JobStatus](ctx, c, protocol.MethodStatus, request)
	if err != nil {
		return status, fmt.Errorf("client: status of %s: %w", job, err)
	}
	return status, nil
}
