package manager

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// surelyStoppedAfter is the time after which a worker without acknowledged heartbeats has certainly stopped:
// Config.Dead plus Config.Grace plus a safety margin.
const surelyStoppedAfter = 16500 * time.Millisecond

// runScript runs a script under several seeds, each time on a copy of the given stage. A stage is a manager and a peer
// that acts as its gate and its worker "w". With stage.next, the gate allows a successor for a closed attempt, and
// stage.left is the remaining time of the plan. The worker sends heartbeats while stage.workerAlive is set, and
// stage.answered is when it sent the last heartbeat that was acknowledged.
func runScript(t *testing.T, set stage, script func(r *check.Run, s *stage)) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		s := set
		s.play(r, func(s *stage) { script(r, s) })
	})
}

// reportEnd reports to the manager that the numbered attempt of job "j" has ended on worker "w". ended.Rest says that a
// successor may run the rest of the plan.
func (s *stage) reportEnd(attempt uint32, ended protocol.Ended) {
	ended.Stream, ended.Worker = streamOf("j"), "w"
	ended.Stream.Attempt = attempt
	_, err := call[protocol.Taken](s, protocol.MethodAttemptEnded, &ended)
	require.NoError(s.run, err)
}

// lastResult returns the latest result that the manager has sent to the gate.
func (s *stage) lastResult() protocol.Result { return s.results[len(s.results)-1] }

func TestASuccessorUsesTheManagersElapsedTimeIfTheGatesClockIsBehind(t *testing.T) {
	runScript(t, stage{next: true, left: time.Minute}, func(r *check.Run, s *stage) {
		s.addSecondWorker(4) // registers a second worker, with four cores
		s.start("j", 2)
		s.sleep(14 * time.Second)
		s.workerAlive = false
		s.sleep(20 * time.Second)
		require.Greater(r, s.nextRequests[0].Elapsed, 25*time.Second) // the gate responds with 20 s
		require.GreaterOrEqual(r, s.runs[len(s.runs)-1].Elapsed, s.nextRequests[0].Elapsed)
	})
}

func TestAnotherWorkerRunsTheRestOfALostWorkersPlan(t *testing.T) {
	runScript(t, stage{next: true, left: time.Minute}, func(r *check.Run, s *stage) {
		s.addSecondWorker(4)
		s.start("j", 2) // the job needs two cores, but the fake gate opens only shard 0, on worker "w"
		s.sleep(4 * time.Second)
		s.workerAlive = false
		s.sleep(20 * time.Second)
		require.Len(r, s.closeTimes, 1)
		require.Len(r, s.nextRequests, 1)
		require.GreaterOrEqual(r, s.nextRequestAt[0].Sub(s.answered), surelyStoppedAfter)
		want := protocol.NextAttempt{Stream: streamOf("j"), Token: 5, Worker: "x", Incarnation: 7, Cores: 1}
		require.GreaterOrEqual(r, s.nextRequests[0].Elapsed, surelyStoppedAfter)
		want.Elapsed = s.nextRequests[0].Elapsed
		require.Equal(r, want, s.nextRequests[0])
		run := s.runs[len(s.runs)-1]
		require.Equal(r, uint32(2), run.Stream.Attempt)
		require.Equal(r, uint64(7), run.Incarnation)
		require.GreaterOrEqual(r, run.Elapsed, 20*time.Second)
		require.Less(r, run.Elapsed, 21*time.Second)
		require.Empty(r, s.results)
	})
}

func TestASuccessorStartsAtOnceIfTheWorkerReportsThatItStopped(t *testing.T) {
	runScript(t, stage{next: true, left: time.Minute}, func(r *check.Run, s *stage) {
		s.start("j", 1)
		value := []load.Value{{Name: "n", Value: "first"}}
		s.reportEnd(1, protocol.Ended{Incarnation: 1, State: protocol.EndCutOff, Rest: true, Provided: value})
		s.sleep(time.Second)
		require.Len(r, s.nextRequests, 1, "the same worker is alive, and can run the successor")
		require.Empty(r, s.results)
		s.reportEnd(2, protocol.Ended{Incarnation: 1, State: protocol.EndCompleted})
		s.sleep(time.Second)
		require.Equal(r, protocol.EndCompleted, s.lastResult().State)
		require.Equal(r, []protocol.AttemptEnd{
			{Attempt: 2, Worker: "w", State: protocol.EndCompleted},
		}, s.lastResult().Attempts)
		require.Equal(r, value, s.lastResult().Provided)
		_, err := s.dispatch("k", 2, 5)
		require.NoError(r, err, "all cores are free")
	})
}

func TestAWorkersNameBelongsToItsNewestProcess(t *testing.T) {
	runScript(t, stage{next: true, left: time.Minute}, func(r *check.Run, s *stage) {
		s.start("j", 1)
		s.sleep(2 * time.Second)
		s.workerAlive = false
		old := s.answered
		s.hello(workerHello("w", 2, 2))
		_, err := call[protocol.ManagerReply](s, protocol.MethodWorkerHeartbeat,
			&protocol.WorkerHeartbeat{Worker: "w", Incarnation: 1})
		require.ErrorIs(r, err, rpc.Conflict)
		_, err = call[protocol.ManagerReply](s, protocol.MethodWorkerRegister,
			new(workerHello("w", 1, 2)))
		require.ErrorIs(r, err, rpc.Conflict, "the previous process must not get its name back")
		s.sleep(time.Second)
		require.Len(r, s.closeTimes, 1, "the attempt of the previous process is closed at once")
		for range 17 {
			s.sleep(time.Second)
			_, err := call[protocol.ManagerReply](s, protocol.MethodWorkerHeartbeat,
				&protocol.WorkerHeartbeat{Worker: "w", Incarnation: 2})
			require.NoError(r, err)
		}
		require.Len(r, s.nextRequests, 1)
		require.GreaterOrEqual(r, s.nextRequestAt[0].Sub(old), surelyStoppedAfter,
			"the previous process may have kept running")
		require.Equal(r, uint64(2), s.nextRequests[0].Incarnation)
	})
}

func TestALostAttemptWaitsForAWorkerUntilItsPlanEnds(t *testing.T) {
	runScript(t, stage{next: true, left: 20 * time.Second}, func(r *check.Run, s *stage) {
		arrives := check.Draw(r, "a worker comes in time", true, false)
		s.start("j", 1)
		left := protocol.WorkerHeartbeat{Worker: "w", Incarnation: 1, Leaving: true}
		_, err := call[protocol.ManagerReply](s, protocol.MethodWorkerHeartbeat, &left)
		require.NoError(r, err)
		_, err = s.dispatch("k", 1, 5)
		require.ErrorIs(r, err, rpc.Busy, "a leaving worker must get no new load")
		s.sleep(time.Second)
		require.Zero(r, s.lastHeartbeat.Free)
		s.reportEnd(1, protocol.Ended{Incarnation: 1, State: protocol.EndLeft, Rest: true})
		s.sleep(15 * time.Second)
		require.Empty(r, s.nextRequests)
		if arrives {
			s.addSecondWorker(1)
		}
		s.sleep(7 * time.Second)
		if arrives {
			require.Len(r, s.nextRequests, 1)
			require.Empty(r, s.results)
			return
		}
		require.Empty(r, s.nextRequests)
		require.Equal(r, protocol.EndLost, s.lastResult().State)
		require.Contains(r, s.lastResult().Error, "worker w left")
	})
}

func TestAnAttemptIsLostIfTheGateOpensNoSuccessor(t *testing.T) {
	runScript(t, stage{next: true, left: time.Minute, refuseNext: true}, func(r *check.Run, s *stage) {
		s.start("j", 1)
		s.reportEnd(1, protocol.Ended{Incarnation: 1, State: protocol.EndCutOff, Rest: true})
		s.sleep(2 * time.Second)
		require.Len(r, s.nextRequests, 1)
		require.Equal(r, protocol.EndLost, s.lastResult().State)
		_, err := s.dispatch("k", 2, 5)
		require.NoError(r, err, "the cores that were reserved for the successor are free")
	})
}

func TestAJobThatEndsWhileAnAttemptAwaitsASuccessorIsStopped(t *testing.T) {
	runScript(t, stage{next: true, left: time.Minute}, func(r *check.Run, s *stage) {
		// With holdNext, the gate does not respond to the request for a successor.
		s.holdNext = check.Draw(r, "the gate is being asked", true, false)
		s.start("j", 1)
		if !s.holdNext {
			left := protocol.WorkerHeartbeat{Worker: "w", Incarnation: 1, Leaving: true}
			_, err := call[protocol.ManagerReply](s, protocol.MethodWorkerHeartbeat, &left)
			require.NoError(r, err)
		}
		s.reportEnd(1, protocol.Ended{Incarnation: 1, State: protocol.EndCutOff, Rest: true})
		s.sleep(time.Second)
		_, err := call[protocol.Taken](s, protocol.MethodJobEnd, &protocol.JobEnd{Job: "j", Token: 5})
		require.NoError(r, err)
		runs, closes := len(s.runs), 1
		if s.holdNext {
			s.holdNext, s.next = false, false
			closes = 2 // the successor that the gate opened is closed, too
		}
		s.sleep(10 * time.Second)
		require.Len(r, s.runs, runs)
		require.Len(r, s.closeTimes, closes)
		require.Equal(r, protocol.EndStopped, s.lastResult().State)
	})
}

func TestAWorkerThatHasLeftIsForgottenAtOnce(t *testing.T) {
	runScript(t, stage{}, func(r *check.Run, s *stage) {
		runs := check.Draw(r, "it has load", true, false)
		if runs {
			s.start("j", 1)
		}
		reply, err := call[protocol.ManagerReply](s, protocol.MethodWorkerHeartbeat,
			&protocol.WorkerHeartbeat{Worker: "w", Incarnation: 1, Leaving: true})
		require.NoError(r, err)
		require.Equal(r, runs, reply.Assigned)
		s.workerAlive = false
		s.sleep(5 * time.Second)
		if runs {
			require.EqualValues(r, 2, s.lastHeartbeat.Cores, "a worker with load is remembered, because it may return")
		} else {
			require.Zero(r, s.lastHeartbeat.Cores)
		}
	})
}

func TestAnAttemptIsNotLostBecauseItsWorkerIsSlowToAnswer(t *testing.T) {
	// While ignoresRuns is set, the worker responds to no run request. Otherwise it responds with s.running.
	runScript(t, stage{ignoresRuns: true}, func(r *check.Run, s *stage) {
		s.start("j", 1)
		s.sleep(time.Minute)
		require.Empty(r, s.closeTimes)
		require.Greater(r, len(s.runs), 5)
		s.ignoresRuns = false
		s.running = protocol.Running{Ended: true, State: protocol.EndFailed, Error: "no target"}
		s.sleep(10 * time.Second)
		require.Equal(r, protocol.EndFailed, s.lastResult().State)
		require.Equal(r, "no target", s.lastResult().Error)
		before := len(s.runs)
		s.sleep(time.Minute)
		require.Len(r, s.runs, before)
	})
}

func TestAnExtendedDeadlineReachesWorkers(t *testing.T) {
	runScript(t, stage{}, func(r *check.Run, s *stage) {
		s.start("j", 1)
		s.sleep(time.Second)
		extend := &protocol.Extend{Job: "j", Token: 4, Left: time.Hour}
		_, err := call[protocol.Taken](s, protocol.MethodExtend, extend)
		require.ErrorIs(r, err, rpc.NotOwner)
		extend.Token = 5
		_, err = call[protocol.Taken](s, protocol.MethodExtend, extend)
		require.NoError(r, err)
		s.sleep(time.Second)
		require.Len(r, s.extends, 1)
		require.Greater(r, s.extends[0].Left, 59*time.Minute)
		extend.Left = time.Second
		_, err = call[protocol.Taken](s, protocol.MethodExtend, extend)
		require.NoError(r, err)
		s.sleep(time.Second)
		require.Len(r, s.extends, 1, "an earlier deadline must not be relayed")
	})
}

func TestAnIdleManagerAnnouncesItsShutdown(t *testing.T) {
	runScript(t, stage{}, func(r *check.Run, s *stage) {
		s.manager.Stop()
		s.sleep(time.Second)
		require.True(r, s.lastHeartbeat.Leaving)
		require.Empty(r, s.manager.Tasks())
	})
}

func TestAManagerThatShutsDownWaitsForItsShares(t *testing.T) {
	runScript(t, stage{}, func(r *check.Run, s *stage) {
		s.start("j", 1)
		s.sleep(time.Second)
		s.manager.Stop()
		s.sleep(100 * time.Millisecond)
		require.True(r, s.lastHeartbeat.Leaving)
		_, err := s.dispatch("k", 1, 5)
		require.ErrorIs(r, err, rpc.Busy)
		s.sleep(5 * time.Second)
		s.ended("j") // the worker reports that the job's attempt has completed
		s.sleep(2 * time.Second)
		require.Equal(r, protocol.EndCompleted, s.lastResult().State)
		require.NotEmpty(r, s.manager.Tasks(), "the gate has not confirmed the last entries")
		s.endJob("j")
		s.sleep(2 * time.Second)
		require.Empty(r, s.manager.Tasks())
		require.NotEmpty(r, s.shutdownWaits)
		require.Equal(r, "1 shares", s.shutdownWaits[0])
		require.Empty(r, s.shutdownWaits[len(s.shutdownWaits)-1])
	})
}

// After a failover, the new gate may not know of the cancellation.
func TestAManagerReportsWhyAJobWasStopped(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		cancelled := check.Draw(r, "it was cancelled", true, false)
		state := protocol.JobFailed
		if cancelled {
			state = protocol.JobCancelled
		}
		play(r, func(s *stage) {
			s.start("j", 1)
			for _, job := range []string{"j", "not started"} {
				_, err := call[protocol.Taken](s, protocol.MethodJobEnd,
					&protocol.JobEnd{Job: job, Token: 5, State: state})
				require.NoError(r, err)
			}
			s.reportEnd(1, protocol.Ended{Incarnation: 1, State: protocol.EndStopped})
			s.sleep(time.Second)
			require.Equal(r, cancelled, s.lastResult().Cancelled)
			split, err := s.dispatch("not started", 1, 5)
			require.Equal(r, cancelled, split.Cancelled)
			require.Equal(r, cancelled, err == nil)
		})
	})
}

// A process that was given up for its silence may return after another process has taken its name.
func TestAnOldProcessDoesNotTakeItsNameBack(t *testing.T) {
	runScript(t, stage{}, func(r *check.Run, s *stage) {
		s.workerAlive = false
		s.sleep(surelyStoppedAfter + 2*time.Second)
		s.register(1)
		s.sleep(surelyStoppedAfter + 2*time.Second)
		s.register(2)
		old := workerHello("w", 1, 2)
		_, err := call[protocol.ManagerReply](s, protocol.MethodWorkerRegister, &old)
		require.ErrorIs(r, err, rpc.Conflict)
		s.register(2)
	})
}

func TestCountsOfAnAttemptThatWasGivenUpReachTheGate(t *testing.T) {
	runScript(t, stage{}, func(r *check.Run, s *stage) {
		s.start("j", 1)
		s.register(2) // the first process is given up
		counted := stats.Counts{OK: 7}
		s.reportEnd(1, protocol.Ended{Incarnation: 1, State: protocol.EndCutOff, Rest: true, Counted: counted})
		s.sleep(time.Second)
		require.Contains(r, s.counts, counted)
	})
}
