package gate

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// restartWith restarts the gate after it has replaced the value of a record in the gate's ledger. It returns the
// previous value.
func (s *stage) restartWith(disk *memory.Disk, record, value string) (before string) {
	s.gate.Crash()
	before = disk.Records()[record]
	l := disk.Open(s.env)
	token, err := l.Claim(s.env.Context())
	require.NoError(s.run, err)
	change := ledger.Change{Key: record, Value: []byte(value)}
	require.NoError(s.run, l.Commit(s.env.Context(), token, []ledger.Change{change}))
	s.gate.Restart()
	s.sleep(time.Second)
	return before
}

// During an upgrade, a gate of an older version may lead for a while. If it cannot read a job's record, it must not
// acknowledge the job's entries and results, so that their senders keep them for a gate that can.
func TestWhatAJobDidIsKeptForAGateThatCanReadIt(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{}
		runScriptOn(r, disk, func(c *Config) { c.Retention = time.Minute }, func(s *stage) {
			job := s.job().Job
			term := s.register(7).Term // registers a manager with the boot ID 7
			record := "job/" + job + check.Draw(r, "unreadable is", "/plan", "/state")
			readable := s.restartWith(disk, record, "?")
			require.Equal(r, term, s.register(7).Term, "otherwise the manager forgets its jobs")

			s.marks = nil
			s.sendEntry(s.closeRequest(job, "wf").Stream, 1, 0, 3) // the worker sends entry 1, with 3 requests
			s.sleep(time.Second)
			require.Empty(r, s.marks, "the worker would drop its entries")
			_, err := call[protocol.StreamClosed](s, protocol.MethodStreamClose, s.closeRequest(job, "wf"))
			require.ErrorIs(r, err, rpc.Busy)
			_, err = call[protocol.Taken](s, protocol.MethodResult, &protocol.Result{Job: job, Token: 1})
			require.ErrorIs(r, err, rpc.Busy)
			_, err = call[protocol.Taken](s, protocol.MethodStreamRefused,
				&protocol.Refused{Stream: s.closeRequest(job, "wf").Stream})
			require.ErrorIs(r, err, rpc.Busy)

			s.restartWith(disk, record, readable)
			s.register(7)
			s.sendEntry(s.closeRequest(job, "wf").Stream, 1, 0, 3)
			s.end(job, "wf")
			s.sleep(time.Second)
			require.Equal(r, protocol.JobCompleted, s.status(job).State)
			require.Equal(r, uint64(3), s.status(job).Totals.OK)
		})
	})
}

func TestTheLoadOfAJobThatCannotBeReadCanBeStopped(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{}
		runScriptOn(r, disk, nil, func(s *stage) {
			job := s.job().Job
			s.restartWith(disk, "job/"+job+"/state", "?")
			s.register(7)
			s.jobEnds = nil
			_, err := call[protocol.Cancelling](s, protocol.MethodCancel, &protocol.Cancel{Job: job})
			require.ErrorIs(r, err, rpc.Invalid)
			require.ErrorContains(r, err, "is being stopped, but the job does not end")
			s.sleep(time.Second)
			require.Equal(r, []protocol.JobEnd{{Job: job, Token: 1, State: protocol.JobCancelled}}, s.jobEnds)
		})
	})
}
