package worker

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/internal/roletest"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim/check"
)

// slowToStop is an engine that records some arrivals as not started, and takes two seconds to stop.
func slowToStop(arrivals int) func(*Config) {
	return withEngine(func(ctx context.Context, env core.Env, _ load.Assignment, to load.Recorder) error {
		to.NotStarted(arrivals)
		err := env.Sleep(ctx, time.Hour)
		_ = env.Sleep(context.Background(), 2*time.Second)
		return err
	})
}

// In these tests, the script plays the worker's manager, and s.at is the Worker under test. With s.managerReply.NoGate,
// the manager tells the worker that it has no gate, so that the worker stops its load (is cut off).
func TestTheFirstReasonToStopDecidesHowAnAttemptEnds(t *testing.T) {
	playWithoutDelays(t, slowToStop(1), func(r *check.Run, s *stage) {
		s.start(time.Minute)
		require.NoError(r, s.call(protocol.MethodStop, &protocol.Stop{Job: "j", Token: 5, Reason: protocol.EndStopped}))
		s.managerReply.NoGate = true
		s.sleep(5 * time.Second)
		require.Equal(r, protocol.EndStopped, s.ended[0].State)
		require.Equal(r, []fact.StopReached{
			{Stream: stats.Stream{Job: "j"}, Why: "job STOPPED"}, {Stream: testStream, Why: "job STOPPED"},
		}, roletest.Facts[fact.StopReached](&s.recorder))
	})
}

func TestACutOffAttemptNeedsASuccessorOnlyIfItsPlanHasLoadLeft(t *testing.T) {
	users := func(d time.Duration) load.Plan { return load.WithUsers(load.Stage{From: 1, To: 1, For: d}) }
	for name, c := range map[string]struct {
		plan load.Plan
		rest bool // whether the worker reports that load is left for a successor
	}{
		"arrivals are left":      {load.Plan{Rate: load.PerSecond(11), Duration: time.Second}, true},
		"every arrival is taken": {load.Plan{Rate: load.PerSecond(10), Duration: time.Second}, false},
		"users have time left":   {users(time.Minute), true},
		"the users' time is up":  {users(time.Second), false},
	} {
		playWithoutDelays(t, slowToStop(10), func(r *check.Run, s *stage) {
			request := s.request(0)
			request.Plan = c.plan
			s.callRun(request)
			s.managerReply.NoGate = true
			s.sleep(5 * time.Second)
			require.Equal(r, c.rest, s.ended[0].Rest, name)
			require.Equal(r, !c.rest, s.entries[len(s.entries)-1].Final, name)
		})
	}
}

func TestAnAttemptIsForgottenOnceNobodyNeedsAnythingOfIt(t *testing.T) {
	for name, c := range map[string]struct {
		mark protocol.Mark
		kept bool
	}{
		"a part of its entries is durable": {protocol.Mark{Durable: 1}, true},
		"all are durable":                  {protocol.Mark{Durable: 3}, false},
		"the gate does not know it":        {protocol.Mark{Ended: true}, false},
		"the gate closes it":               {protocol.Mark{Closed: true}, false},
	} {
		playWithoutDelays(t, nil, func(r *check.Run, s *stage) {
			s.sendsMarks = false // The manager does not acknowledge entries by itself.
			s.start(700 * time.Millisecond)
			s.sleep(time.Second)
			s.mark(c.mark)
			s.sleep(time.Second)
			require.Equal(r, c.kept, len(s.at.attempts) > 0, name)
			require.Equal(r, c.mark.Closed, len(s.refusedReports) > 0, name)
		})
	}
}

func TestAnOutboxIsBoundedInBytes(t *testing.T) {
	engine := func(ctx context.Context, env core.Env, _ load.Assignment, to load.Recorder) error {
		for env.Sleep(ctx, 250*time.Millisecond) == nil {
			for step := range 2 * stats.MaxSteps {
				to.(load.StepRecorder).Step(strconv.Itoa(step/2), load.Sample{End: 1 << (step % 2 * 50)})
			}
		}
		return nil
	}
	playWithoutDelays(t, withEngine(engine), func(r *check.Run, s *stage) {
		s.level = backpressure.Reject
		s.sleep(time.Second)
		s.start(time.Minute)
		s.sleep(5 * time.Second)
		entries, _ := s.at.attempts[0].outbox.Fill()
		require.Less(r, entries, 15, "the outbox must not keep all 20 entries of about 500 kB each")
	})
}

func TestAWorkerThatIsReplacedDuringShutdownKeepsItsShutdownDeadline(t *testing.T) {
	playWithoutDelays(t, nil, func(r *check.Run, s *stage) {
		s.managerReply.Assigned = true // the worker has allocated cores, so it must not exit yet
		s.worker.Stop()
		s.sleep(2 * time.Second)
		requested := s.at.shutdownAt
		s.nameTaken = true // Another process takes the worker's name.
		s.sleep(2 * time.Second)
		require.Equal(r, requested, s.at.shutdownAt)
		require.ErrorIs(r, s.result, ErrDisplaced)
	})
}

func TestNothingIsSentAfterTheDeadline(t *testing.T) {
	playWithoutDelays(t, nil, func(r *check.Run, s *stage) {
		request := s.request(time.Minute)
		request.Deadline = 2 * time.Second
		s.callRun(request)
		s.sleep(5 * time.Second)
		require.Equal(r, 20, s.sent)
		require.Equal(r, protocol.EndStopped, s.ended[0].State)
	})
}

func TestAStoppedAttemptThatTheGateClosesReportsOnlyItsCounts(t *testing.T) {
	playWithoutDelays(t, nil, func(r *check.Run, s *stage) {
		s.sendsMarks = false
		s.start(time.Minute)
		s.managerReply.NoGate = true
		s.sleep(3 * time.Second)
		s.mark(protocol.Mark{Closed: true})
		s.sleep(time.Second)
		require.Len(r, s.refusedReports, 1)
		require.Empty(r, s.ended)
		require.Empty(r, s.at.attempts)
	})
}
