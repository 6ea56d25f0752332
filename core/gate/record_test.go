package gate

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
)

func TestAGateGivesTheIncidentRecordWhileItsLedgerFails(t *testing.T) {
	runExactScript(t, withLedger, nil, func(r *check.Run, s *stage, disk *memory.Disk) {
		job := s.submitNow(submission("k"))
		require.Nil(r, s.status(job).Incident, "a status has the incident record only on request")
		disk.Faults.Full = 1000 // of 1,000 writes, so each write finds no space left
		_, _ = call[protocol.Cancelling](s, protocol.MethodCancel, &protocol.Cancel{Job: job})
		s.sendHeartbeats(time.Second)
		_, err := call[protocol.JobStatus](s, protocol.MethodStatus, &protocol.StatusRequest{Job: job})
		require.Error(r, err)

		request := &protocol.StatusRequest{Job: job, Incident: true}
		status, err := call[protocol.JobStatus](s, protocol.MethodStatus, request)
		require.NoError(r, err)
		var kinds []incident.Kind
		for _, e := range status.Incident.Events {
			kinds = append(kinds, e.Kind)
		}
		require.Contains(r, kinds, incident.Cancelled)
	})
}
