package manager

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
)

// heartbeat sends a heartbeat of the worker "w". A stage is a real manager, with a script that plays its gate and its
// workers. NoGate in the reply says that the gate is gone, so the worker must stop its load.
func (s *stage) heartbeat() protocol.ManagerReply {
	reply, err := call[protocol.ManagerReply](s, protocol.MethodWorkerHeartbeat,
		&protocol.WorkerHeartbeat{Worker: "w", Incarnation: 1})
	require.NoError(s.run, err)
	return reply
}

// The timeout is 30 s, and it starts again for each silence of the gate.
func TestLoadStopsWhenTheGateIsSilentForItsTimeoutEachTime(t *testing.T) {
	runScript(t, stage{}, func(r *check.Run, s *stage) {
		s.start("j", 1)
		for range 2 {
			s.gateSilent = true
			s.sleep(29 * time.Second)
			require.False(r, s.heartbeat().NoGate)
			s.sleep(5 * time.Second)
			require.True(r, s.heartbeat().NoGate)
			s.gateSilent = false
			s.sleep(3 * time.Second)
			require.False(r, s.heartbeat().NoGate)
		}
		require.Empty(r, s.results, "the manager waits for its workers to report the end")
	})
}

func TestAManagerThatWasPausedWaitsForTheGatesAnswer(t *testing.T) {
	runScript(t, stage{}, func(r *check.Run, s *stage) {
		s.start("j", 1)
		s.gateSilent = true
		s.sleep(1500 * time.Millisecond) // a heartbeat waits for its response
		s.manager.Pause()
		s.gateSilent = false
		s.sleep(time.Minute)
		s.manager.Resume()
		for range 100 { // one after another: the gate responds to the next call within a millisecond
			require.False(r, s.heartbeat().NoGate)
		}
	})
}

func TestAManagerWhoseGateWasNeverThereStopsWhatItsWorkersRun(t *testing.T) {
	runScript(t, stage{noWorker: true, gateSilent: true}, func(r *check.Run, s *stage) {
		s.register(1)
		require.False(r, s.heartbeat().NoGate)
		s.env.Go("heartbeats", s.sendHeartbeats)
		s.sleep(37 * time.Second) // only a call that begins after 30 s proves that the gate is gone
		require.True(r, s.heartbeat().NoGate)
	})
}

// Workers keep the silence timeout that they got with an attempt, even after their manager restarts with other
// settings. So the new manager, which adopts the job, must wait that long before it asks for a successor
// (s.nextRequests).
func TestAShareKeepsTheSilenceThatItWasSplitWith(t *testing.T) {
	const workersSilence = 40 * time.Second
	// The gate tells the manager to adopt the job j. When it closes an attempt, it allows a successor (next), and says
	// that 5 minutes are left.
	set := stage{noWorker: true, adopt: []string{"j"}, next: true, left: 5 * time.Minute}
	runScript(t, set, func(r *check.Run, s *stage) {
		adopted := s.adoption()
		adopted.Shares[0].Split.Silence = workersSilence
		adopted.Shares[0].Attempts[0].Final = true
		s.adoptNow(adopted)
		s.addSecondWorker(2)      // registers a second worker, with two cores
		s.sleep(42 * time.Second) // 43 s after the boot of the manager
		require.Empty(r, s.nextRequests)
		s.sleep(3 * time.Second)
		require.Len(r, s.nextRequests, 1)
		require.Equal(r, workersSilence, s.runs[len(s.runs)-1].Silence)
		split, err := s.dispatch("k", 1, 5)
		require.NoError(r, err)
		require.Equal(r, 15*time.Second, split.Silence, "a new share has the new manager's timeout")
	})
}
