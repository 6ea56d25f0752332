package gate

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

func TestALostManagerOffersNoCores(t *testing.T) {
	m, lost := members{silence: 3 * time.Second}, core.Instant(3*time.Second)
	m.register("m:1", protocol.ManagerHello{Datacenter: "dc-a", Boot: 1, Cores: 2}, 0)
	m.find("dc-a").recordCores(&protocol.ManagerHeartbeat{Cores: 2, Free: 1})
	want := DatacenterReport{Name: "dc-a", Manager: "m:1", Cores: 2, Free: 1}
	require.Equal(t, []DatacenterReport{want}, m.reports(lost))
	want.Cores, want.Free = 0, 0
	require.Equal(t, []DatacenterReport{want}, m.reports(lost+1))
}

func TestAGateIsReadyWhileItsLedgerCanBeWritten(t *testing.T) {
	simtest.CheckWith(t, once, func(r *check.Run) {
		disk := &memory.Disk{}
		playOn(r, disk, nil, func(s *stage) {
			job := s.job().Job
			require.NoError(r, s.program.Ready())
			disk.Faults.Full = 1000
			_, _ = call[protocol.Cancelling](s, protocol.MethodCancel, &protocol.Cancel{Job: job})
			require.ErrorContains(r, s.program.Ready(), "the ledger cannot be written: ")
			disk.Faults.Full = 0
			s.sleep(2 * time.Second)
			require.NoError(r, s.program.Ready())
		})
	})
}

func TestAGateThatStandsByIsReadyWhileItsLedgerAnswers(t *testing.T) {
	withJobs(t, 0, func(r *check.Run, env core.Env, alone *term, _ []*driver) {
		g := &Gate{env: env}
		g.term.Store(alone)
		require.NoError(r, g.Ready(), "it keeps nothing")
		g.election = &election{}
		require.NoError(r, g.Ready(), "it stands by")
		away := errors.New("no majority")
		g.election.failure.Store(&away)
		require.EqualError(r, g.Ready(), "the ledger cannot be written: no majority")
	})
}

func TestJobsAreCountedByStateAndTheMaxWaitIsThatOfTheOldestThatHasNotStarted(t *testing.T) {
	simtest.CheckWith(t, once, func(r *check.Run) {
		play(r, nil, func(s *stage) {
			s.job()
			require.Zero(r, s.program.MaxWait())
			s.submit("second", func(*protocol.JobSpec) {}) // they wait for the target, and each call takes a second
			s.submit("third", func(*protocol.JobSpec) {})
			require.Equal(r, 2*time.Second, s.program.MaxWait().Truncate(time.Second))
			require.Equal(r, map[protocol.JobState]int{protocol.JobRunning: 1, protocol.JobQueued: 2},
				s.program.States())
		})
	})
}
