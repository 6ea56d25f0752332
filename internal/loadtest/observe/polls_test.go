package observe

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
)

func TestFiguresAreStaleWhenTheGateOrAllWorkersAreSilent(t *testing.T) {
	running := func(version uint64) protocol.JobStatus {
		return protocol.JobStatus{
			State: protocol.JobRunning, Version: version,
			Workflows: []protocol.WorkflowStatus{{State: protocol.WorkflowRunning}},
		}
	}
	queued, fullDisk := protocol.JobStatus{State: protocol.JobQueued}, running(9)
	fullDisk.LedgerFailing = time.Minute
	var p polls
	for _, poll := range []struct {
		at, silence time.Duration // in seconds; silence is how long the client has received no message
		status      protocol.JobStatus
		err         error
		pushed      uint64 // the version of the newest status that the gate has pushed
		want        string // a part of the reason why the figures are stale; "" if they are current
	}{
		{at: 0, status: queued},
		{at: 60, status: queued},
		{at: 61, status: running(0)},
		{at: 62, status: running(1)},
		{at: 66, status: running(1)},
		{at: 70, status: running(1), want: "no worker has reported for 8s"},
		{at: 71, status: running(2)},
		{at: 80, err: context.DeadlineExceeded, pushed: 3}, // The gate is far away, but its pushes arrive.
		{at: 90, err: context.DeadlineExceeded, silence: 10, want: "the gate has not responded for 10s"},
		{at: 91, err: rpc.Errorf(rpc.StandBy, "g2 leads"), want: "g2 leads"},
		{at: 92, status: fullDisk, want: "the gate has not written its ledger for 1m0s"},
	} {
		now := time.Unix(int64(poll.at), 0)
		p.record(now, poll.status, poll.err, running(poll.pushed))
		why := p.staleness(now, poll.silence*time.Second, time.Second/4)
		require.Contains(t, why, poll.want, "at %d", poll.at)
		require.Equal(t, poll.want == "", why == "", "at %d: %s", poll.at, why)
	}
}
