package manager

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/internal/registration"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/sim/check"
)

// In these tests, a stage scripts the manager's gate and its worker "w"; stage.gateHello is the gate's response to a
// registration.
func TestAManagerThatStandsByHasNoWorkersUntilItLeads(t *testing.T) {
	// With next, the gate allows successors for closed attempts; left is the time that is left of their plan.
	set := stage{
		noWorker: true, gateHello: &protocol.GateHello{GateBoot: 3, Standby: true}, next: true, left: time.Minute,
	}
	runScript(t, set, func(r *check.Run, s *stage) {
		hello := workerHello("w", 1, 2)
		hello.Several = check.Draw(r, "it knows several managers", true, false)
		_, err := call[protocol.ManagerReply](s, protocol.MethodWorkerRegister, &hello)
		require.ErrorIs(r, err, rpc.NotOwner)
		_, err = call[protocol.Taken](s, protocol.MethodJobEnd, &protocol.JobEnd{Job: "j", Token: 5})
		require.ErrorIs(r, err, rpc.Busy, "the leading manager must learn of the job's end")

		earlier := 10 * time.Second
		s.gateHello = &protocol.GateHello{GateBoot: 3, Incarnation: 2, Term: 2, Earlier: earlier, Adopt: []string{"j"}}
		leads := s.env.Now()
		s.sleep(2 * time.Second)
		s.adoptNow(s.adoption())
		s.addSecondWorker(2)
		s.sleep(earlier + surelyStoppedAfter + time.Second)
		require.Len(r, s.nextRequests, 2)
		for i, next := range s.nextRequests {
			require.Equal(r, uint64(2), next.Term)
			require.GreaterOrEqual(r, s.nextRequestAt[i].Sub(leads), earlier+surelyStoppedAfter,
				"an earlier leader may have answered w")
		}
	})
}

func TestAManagerThatLeadsAgainKnowsNothingFromBefore(t *testing.T) {
	set := stage{gateHello: &protocol.GateHello{GateBoot: 3, Incarnation: 1, Term: 1}}
	runScript(t, set, func(r *check.Run, s *stage) {
		s.start("j", 2)
		require.Equal(r, uint64(1), s.heartbeat().Term)
		s.gateHello = &protocol.GateHello{GateBoot: 3, Incarnation: 3, Term: 3, Adopt: []string{"j"}}
		s.managerReplaced = true // the gate knows another manager, and refuses this manager's heartbeats
		s.sleep(2 * time.Second)
		s.managerReplaced = false
		s.sleep(2 * time.Second)
		require.Empty(r, s.stops, "the worker's load is not stopped")
		_, err := s.dispatch("k", 1, 5)
		require.ErrorIs(r, err, rpc.Busy, "the gate has not handed the jobs over")
		runs := len(s.runs)
		s.register(1)
		s.adoptNow(s.adoption())
		s.sleep(time.Second)
		require.Len(r, s.runs, runs+2, "the manager asks for the state of both attempts")
		require.Empty(r, s.closeTimes) // no attempt was closed
	})
}

// A restarted gate can hand jobs over before the manager receives the response to its registration, which begins a new
// term.
func TestJobsAreTakenOverOnlyAfterTheRegistrationIsAnswered(t *testing.T) {
	set := stage{gateHello: &protocol.GateHello{GateBoot: 3, Incarnation: 1, Term: 1}}
	runScript(t, set, func(r *check.Run, s *stage) {
		s.managerReplaced, s.ignoresHello = true, true
		s.sleep(2 * time.Second)
		_, err := call[protocol.Taken](s, protocol.MethodAdopt, s.adoption())
		require.ErrorIs(r, err, rpc.Busy, "the new term would drop the job")
	})
}

// A job can end, and be forgotten, before the gate has handed it over.
func TestAManagerExpectsAJobOnlyWhileTheGateHasIt(t *testing.T) {
	runScript(t, stage{adopt: []string{"j"}}, func(r *check.Run, s *stage) {
		s.sleep(time.Minute)
		_, err := s.dispatch("k", 1, 5)
		require.ErrorIs(r, err, rpc.Busy)
		s.gateHello = &protocol.GateHello{GateBoot: 3, Incarnation: 1}
		s.sleep(3 * time.Second)
		_, err = s.dispatch("k", 1, 5)
		require.NoError(r, err)
	})
}

// A registration that was delayed on its way can reach the next gate, which then responds to heartbeats. The manager
// must still ask that gate which jobs it is to adopt.
func TestAManagerAsksANewGateWhichJobsAreLeftToExpect(t *testing.T) {
	runScript(t, stage{adopt: []string{"j"}}, func(r *check.Run, s *stage) {
		_, err := s.dispatch("k", 1, 5)
		require.ErrorIs(r, err, rpc.Busy)
		s.gateHello = &protocol.GateHello{GateBoot: 3, Incarnation: 2, Adopt: []string{"i"}}
		s.sleep(5 * time.Second)
		s.adoptNow(&protocol.Adopt{Job: "i", Token: 1, GateBoot: 3})
		_, err = s.dispatch("k", 1, 5)
		require.NoError(r, err)
	})
}

// A gate without enough CPU time may need longer than a heartbeat interval for each response.
func TestAManagerRegistersAtAGateThatIsSlow(t *testing.T) {
	runScript(t, stage{noWorker: true, helloDelay: 1800 * time.Millisecond}, func(r *check.Run, s *stage) {
		s.sleep(20 * time.Second)
		require.Equal(r, "dc", s.lastHeartbeat.Datacenter, "the manager has sent no heartbeat")
	})
}

// A request can be delayed on its way until another gate leads, or this manager has registered again.
func TestRequestsThatWereMeantForAnotherManagerAreRefused(t *testing.T) {
	// given is the incarnation that the gate gives this manager. Each request names the incarnation that it is meant
	// for.
	runScript(t, stage{given: 5}, func(r *check.Run, s *stage) {
		adopt := s.adoption()
		for _, c := range []struct {
			manager uint64
			want    error
		}{{4, rpc.NotOwner}, {6, rpc.Busy}, {5, nil}} {
			dispatch := dispatchOf("k", 1, 5)
			dispatch.Manager, adopt.Manager = c.manager, c.manager
			_, err := call[protocol.Split](s, protocol.MethodDispatch, dispatch)
			_, adoptErr := call[protocol.Taken](s, protocol.MethodAdopt, adopt)
			if c.want == nil {
				require.NoError(r, errors.Join(err, adoptErr))
				continue
			}
			require.ErrorIs(r, err, rpc.Busy)
			require.ErrorIs(r, adoptErr, c.want)
		}
	})
}

// The workers' load stops 15 s after the manager's last response, and so 30 s after the gate's last response.
func TestWorkersWithSeveralManagersAreNotAnsweredForLongWithoutAGate(t *testing.T) {
	runScript(t, stage{}, func(r *check.Run, s *stage) {
		beat := protocol.WorkerHeartbeat{Worker: "w", Incarnation: 1, Several: true}
		s.gateSilent = true
		s.sleep(13 * time.Second)
		_, err := call[protocol.ManagerReply](s, protocol.MethodWorkerHeartbeat, &beat)
		require.NoError(r, err)
		s.sleep(3 * time.Second)
		_, err = call[protocol.ManagerReply](s, protocol.MethodWorkerHeartbeat, &beat)
		require.ErrorIs(r, err, registration.NoGate, "another manager may lead by now")
	})
}

// A worker's measurements would be lost if the manager gave it up after refusing its heartbeats for lack of a gate.
func TestAManagerWithoutAGateGivesUpOnlyWorkersThatAreSilent(t *testing.T) {
	runScript(t, stage{}, func(r *check.Run, s *stage) {
		beat := protocol.WorkerHeartbeat{Worker: "w", Incarnation: 1, Several: true}
		s.start("j", 1)
		s.workerAlive, s.gateSilent = false, true
		for range 60 {
			s.sleep(time.Second)
			_, _ = call[protocol.ManagerReply](s, protocol.MethodWorkerHeartbeat, &beat)
		}
		s.gateSilent = false
		s.sleep(3 * time.Second)
		reply, err := call[protocol.ManagerReply](s, protocol.MethodWorkerHeartbeat, &beat)
		require.NoError(r, err)
		require.False(r, reply.Unknown)
		require.Empty(r, s.closeTimes)
		s.sleep(surelyStoppedAfter + 2*time.Second)
		require.Len(r, s.closeTimes, 1, "the attempt is closed once its worker is silent")
	})
}

func TestTheLoadOfWorkersThatHaveCertainlyEndedContinuesAtOnce(t *testing.T) {
	set := stage{
		noWorker: true, adopt: []string{"j"}, next: true, left: time.Minute,
		configure: func(c *Config) { c.WorkersEnded = true },
	}
	runScript(t, set, func(r *check.Run, s *stage) {
		s.hello(workerHello("w", 2, 2)) // a new process of the name
		s.adoptNow(s.adoption())
		s.sleep(time.Second)
		require.Len(r, s.nextRequests, 2)
		require.Equal(r, uint64(2), s.nextRequests[0].Incarnation)
	})
}

// A dispatch from a restarted gate is refused as Busy until the manager has that gate's GateHello.
func TestADispatchOfARestartedGateWaitsForItsHello(t *testing.T) {
	runScript(t, stage{}, func(r *check.Run, s *stage) {
		in := dispatchOf("j", 1, 5)
		in.GateBoot, in.Manager = 4, 1
		_, err := call[protocol.Split](s, protocol.MethodDispatch, in)
		require.ErrorIs(r, err, rpc.Busy)
	})
}
