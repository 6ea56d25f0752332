package manager

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/internal/roletest"
	"github.com/windtunnel/windtunnel/core/internal/stops"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// fewSeeds has few seeds, which is enough here: these tests cover only the manager's tasks, and package scenarios
// covers the protocol.
var fewSeeds = simtest.Options{Seeds: 20}

// stage is a manager and a peer whose script plays both its gate and its worker "w". Its fields set how the gate and
// the worker respond, and record the requests that they get.
type stage struct {
	peer        *sim.Node // plays the gate and the workers
	run         *check.Run
	manager     *sim.Node
	underTest   *Manager // the Manager that the node runs
	env         core.Env
	node        *rpc.Node
	seen        roletest.Recorder // the facts that the manager has noted
	world       sim.Config
	workerAlive bool // the worker sends heartbeats

	answered      core.Instant   // when the last acknowledged heartbeat was sent
	closeTimes    []core.Instant // when each request in closeRequests arrived
	closeRequests []protocol.CloseStream
	results       []protocol.Result
	holdClose     bool          // the gate does not respond to requests to close an attempt
	final         bool          // in the response to a close: the gate has the attempt's last entry
	next          bool          // in the response to a close: a successor may be requested
	left          time.Duration // in the response to a close: the time until the plan ends

	adopt                []string // the jobs that the gate tells the manager to adopt
	noWorker             bool     // the worker is not registered before the script begins
	ignoresRuns          bool     // the worker responds to no run request
	stopsToIgnore        int      // the number of stop requests that the worker ignores
	configure            func(*Config)
	running              protocol.Running // the worker's response to run requests
	refuseRun            error            // the worker's response to run requests, if it refuses them
	runs                 []protocol.Run
	ranAt                []core.Instant         // when each request in runs arrived
	nextRequests         []protocol.NextAttempt // the requests for a successor
	counts               []stats.Counts         // the counts in the manager's reports of refused streams
	nextRequestAt        []core.Instant         // when each request in nextRequests arrived
	refuseNext           bool                   // the gate refuses requests for a successor
	holdNext             bool                   // the gate does not respond to requests for a successor
	stops                []protocol.Stop
	extends              []protocol.Extend
	shutdownWaits        []string                  // what the manager reported to wait for during shutdown
	lastHeartbeat        protocol.ManagerHeartbeat // the manager's last heartbeat
	gateSilent           bool                      // the gate responds to no registration and no heartbeat
	gateHello            *protocol.GateHello       // overrides the gate's response to registrations
	managerReplaced      bool                      // the gate knows another manager: heartbeats are refused
	ignoresHello         bool                      // the gate responds to no registration
	given                uint64                    // the manager's incarnation, if it is not 1
	slowRun              time.Duration             // how long the worker takes to respond to a run request
	level                backpressure.Level        // the gate's backpressure level
	gateBoot             uint64                    // boot id in the gate's responses to heartbeats, if it is not 3
	opened               protocol.NextOpened       // the gate's response to a request for a successor
	pulse                jobclock.Pulse            // the gate's monotonic clock in its responses to heartbeats
	lostResults          int                       // the number of results that get no response
	beats, registrations int                       // how many the manager has sent
	lastHello            protocol.ManagerHello     // the manager's last registration
	relays               []protocol.Relay
	marks                []protocol.Marks
	helloDelay           time.Duration // how long the gate takes to respond to a registration
}

// play runs a script against a manager whose worker has registered with two cores.
func play(r *check.Run, script func(s *stage)) { (&stage{}).play(r, script) }

func (s *stage) play(r *check.Run, script func(s *stage)) {
	s.world.IgnoreDataRaces = !s.world.DataRaces // Most scripts read and set the memory of the nodes.
	w := r.World(s.world)
	w.Observe(func(o sim.Observation) {
		if f, ok := o.Event.(fact.Leaving); ok {
			s.shutdownWaits = append(s.shutdownWaits, f.Waits)
		}
	})
	s.run, s.workerAlive = r, true
	s.manager = w.AddNode("m", func(env core.Env) {
		config := DefaultConfig()
		config.Datacenter, config.Listen, config.Gate = "dc", "m:1", "p:1"
		if s.configure != nil {
			s.configure(&config)
		}
		m, err := New(s.seen.Wrap(env, w.Now), config)
		require.NoError(r, err)
		s.underTest = m
		require.NoError(r, m.Run())
	})
	s.peer = w.AddNode("p", func(core.Env) {})
	w.Workload(s.peer, "script", func(env core.Env) {
		endpoint, err := env.Listen("tcp", "p:1")
		require.NoError(r, err)
		s.env = env
		s.node, err = rpc.New(env, endpoint, rpc.Config{})
		require.NoError(r, err)
		s.handle()
		env.Go("serve", func() { _ = s.node.Serve(env.Context()) })
		s.sleep(time.Second)
		if !s.noWorker {
			s.register(1)
			env.Go("heartbeats", s.sendHeartbeats)
		}
		script(s)
		require.NoError(r, s.seen.CheckNoWaste(w.Now()))
	})
	require.Nil(r, w.Run())
}

func (s *stage) handle() {
	hello := protocol.GateHello{GateBoot: 3, Incarnation: max(s.given, 1), Adopt: s.adopt}
	rpc.HandleInline(s.node, protocol.MethodManagerRegister,
		func(_ core.Address, in *protocol.ManagerHello, r rpc.Responder) {
			s.registrations, s.lastHello = s.registrations+1, *in
			switch {
			case s.gateSilent || s.ignoresHello:
			case s.helloDelay > 0:
				s.env.Go("answer", func() { s.sleep(s.helloDelay); r.Reply(&hello) })
			case s.gateHello != nil:
				r.Reply(s.gateHello)
			default:
				r.Reply(&hello)
			}
		})
	rpc.HandleInline(s.node, protocol.MethodManagerHeartbeat,
		func(_ core.Address, in *protocol.ManagerHeartbeat, r rpc.Responder) {
			s.beats, s.lastHeartbeat = s.beats+1, *in
			hello := hello
			hello.Level, hello.GateBoot, hello.Pulse = s.level, cmp.Or(s.gateBoot, hello.GateBoot), s.pulse
			if s.gateHello != nil {
				hello.Incarnation, hello.Adopt = s.gateHello.Incarnation, s.gateHello.Adopt
			}
			switch {
			case s.gateSilent:
			case s.managerReplaced:
				r.Fail(rpc.NotFound)
			default:
				r.Reply(&hello)
			}
		})
	rpc.HandleInline(s.node, protocol.MethodRelay,
		func(_ core.Address, in *protocol.Relay, _ rpc.Responder) { s.relays = append(s.relays, *in) })
	rpc.HandleInline(s.node, protocol.MethodWorkerMarks,
		func(_ core.Address, in *protocol.Marks, _ rpc.Responder) { s.marks = append(s.marks, *in) })
	s.handleCallsOfAttempts()
}

func (s *stage) handleCallsOfAttempts() {
	rpc.HandleInline(s.node, protocol.MethodStreamRefused,
		func(_ core.Address, in *protocol.Refused, r rpc.Responder) {
			s.counts = append(s.counts, in.Cumulative)
			if in.Stream.Job == "still open" {
				r.Fail(rpc.Errorf(rpc.Busy, "not closed yet"))
				return
			}
			r.Reply(&protocol.Taken{})
		})
	rpc.HandleInline(s.node, protocol.MethodStop,
		func(_ core.Address, in *protocol.Stop, r rpc.Responder) {
			s.stops = append(s.stops, *in)
			if len(s.stops) > s.stopsToIgnore {
				r.Reply(&protocol.Taken{})
			}
		})
	rpc.HandleInline(s.node, protocol.MethodAttemptExtend,
		func(_ core.Address, in *protocol.Extend, r rpc.Responder) {
			s.extends = append(s.extends, *in)
			r.Reply(&protocol.Taken{})
		})
	rpc.HandleInline(s.node, protocol.MethodNextAttempt,
		func(_ core.Address, in *protocol.NextAttempt, r rpc.Responder) {
			s.nextRequests, s.nextRequestAt = append(s.nextRequests, *in), append(s.nextRequestAt, s.env.Now())
			switch {
			case s.holdNext:
			case s.refuseNext:
				r.Fail(rpc.Errorf(rpc.Conflict, "no"))
			default:
				s.opened.Attempt, s.opened.Elapsed = in.Stream.Attempt+1, 20*time.Second
				r.Reply(&s.opened)
			}
		})
	rpc.HandleInline(s.node, protocol.MethodRun,
		func(_ core.Address, in *protocol.Run, r rpc.Responder) {
			s.runs, s.ranAt = append(s.runs, *in), append(s.ranAt, s.env.Now())
			switch {
			case s.refuseRun != nil:
				r.Fail(s.refuseRun)
			case s.slowRun > 0:
				s.env.Go("respond", func() { s.sleep(s.slowRun); r.Reply(&s.running) })
			case !s.ignoresRuns:
				r.Reply(&s.running)
			}
		})
	rpc.HandleInline(s.node, protocol.MethodStreamClose,
		func(_ core.Address, in *protocol.CloseStream, r rpc.Responder) {
			s.closeTimes, s.closeRequests = append(s.closeTimes, s.env.Now()), append(s.closeRequests, *in)
			if !s.holdClose {
				r.Reply(&protocol.StreamClosed{Final: s.final, Next: s.next, Left: s.left})
			}
		})
	rpc.HandleInline(s.node, protocol.MethodResult,
		func(_ core.Address, in *protocol.Result, r rpc.Responder) {
			s.results = append(s.results, *in)
			if len(s.results) > s.lostResults {
				r.Reply(&protocol.Taken{})
			}
		})
}

// call makes one call to the manager.
func call[Resp any, P interface {
	*Resp
	wire.Message
}](s *stage, method string, request wire.Message) (Resp, error) {
	ctx, cancel := rpc.WithTimeout(s.env, s.env.Context(), time.Second)
	defer cancel()
	return rpc.Call[Resp, P](ctx, s.node, "m:1", core.High, method, request)
}

func (s *stage) sleep(d time.Duration) { _ = s.env.Sleep(s.env.Context(), d) }

func (s *stage) register(incarnation uint64) {
	s.answered = s.env.Now()
	s.hello(protocol.WorkerHello{Worker: "w", Incarnation: incarnation, Cores: 2})
}

func (s *stage) hello(hello protocol.WorkerHello) {
	hello.Edition = protocol.Edition
	_, err := call[protocol.ManagerReply](s, protocol.MethodWorkerRegister, &hello)
	require.NoError(s.run, err)
}

// workerHello returns the registration of a worker of this release.
func workerHello(name string, incarnation uint64, cores uint32) protocol.WorkerHello {
	return protocol.WorkerHello{Worker: name, Incarnation: incarnation, Cores: cores, Edition: protocol.Edition}
}

// addSecondWorker registers another worker, which stays alive.
func (s *stage) addSecondWorker(cores uint32) {
	s.hello(protocol.WorkerHello{Worker: "x", Incarnation: 7, Cores: cores})
	s.env.Go("heartbeats of x", func() {
		for s.env.Context().Err() == nil {
			s.sleep(time.Second)
			_, _ = call[protocol.ManagerReply](s, protocol.MethodWorkerHeartbeat,
				&protocol.WorkerHeartbeat{Worker: "x", Incarnation: 7})
		}
	})
}

func (s *stage) sendHeartbeats() {
	for s.env.Context().Err() == nil {
		s.sleep(time.Second)
		if !s.workerAlive {
			continue
		}
		sent := s.env.Now()
		if _, err := call[protocol.ManagerReply](s, protocol.MethodWorkerHeartbeat,
			&protocol.WorkerHeartbeat{Worker: "w", Incarnation: 1, Wall: s.env.Wall().UnixNano()}); err == nil {
			s.answered = sent
		}
	}
}

func (s *stage) dispatch(job string, cores, token uint64) (protocol.Split, error) {
	return call[protocol.Split](s, protocol.MethodDispatch, dispatchOf(job, cores, token))
}

func dispatchOf(job string, cores, token uint64) *protocol.Dispatch {
	return &protocol.Dispatch{
		Job: job, Token: token, GateBoot: 3, Windows: stats.DefaultConfig(), Deadline: 10 * time.Minute,
		Owner: &stops.Owner{},
		Workflow: protocol.WorkflowSpec{
			Name: "wf", Engine: "scripted", Cores: uint32(cores),
			Plan: load.Plan{Rate: load.PerSecond(10), Duration: time.Minute},
		},
	}
}

// start dispatches a job with the given number of cores, and opens its first attempt on the worker "w".
func (s *stage) start(job string, cores uint64) {
	_, err := s.dispatch(job, cores, 5)
	require.NoError(s.run, err)
	_, err = call[protocol.Taken](s, protocol.MethodOpen, &protocol.Open{
		Job: job, Token: 5, GateBoot: 3, Workflow: "wf",
		Attempts: []protocol.Attempt{{Attempt: 1, Worker: "w", Incarnation: 1}},
	})
	require.NoError(s.run, err)
}

func streamOf(job string) stats.Stream {
	return stats.Stream{Job: job, Datacenter: "dc", Workflow: "wf", Attempt: 1}
}

// ended has the worker report that the job's attempt has completed.
func (s *stage) ended(job string) {
	_, err := call[protocol.Taken](s, protocol.MethodAttemptEnded, &protocol.Ended{
		Stream: streamOf(job), Worker: "w", Incarnation: 1, State: protocol.EndCompleted,
	})
	require.NoError(s.run, err)
}

func TestADeadWorkerIsGivenUpAfterGraceAndMarginAndNotBefore(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		play(r, func(s *stage) {
			s.start("j", 1)
			s.sleep(4 * time.Second)
			s.workerAlive = false
			s.sleep(30 * time.Second)
			require.Len(r, s.closeTimes, 1)
			waited := s.closeTimes[0].Sub(s.answered)
			require.GreaterOrEqual(r, waited, 16500*time.Millisecond)
			require.Less(r, waited, 19*time.Second)
			require.Len(r, s.results, 1)
			require.Equal(r, protocol.EndLost, s.results[0].State)
		})
	})
}

func TestAWorkerThatIsBackInTimeLosesNothing(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		play(r, func(s *stage) {
			s.start("j", 1)
			s.workerAlive = false
			s.sleep(13 * time.Second)
			s.workerAlive = true
			s.sleep(30 * time.Second)
			require.Empty(r, s.closeTimes)
		})
	})
}

func TestTheAttemptsOfARestartedWorkerAreClosedAtOnce(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		play(r, func(s *stage) {
			s.start("j", 1)
			s.workerAlive = false
			s.sleep(2 * time.Second)
			s.register(2)
			s.sleep(2 * time.Second)
			require.Len(r, s.closeTimes, 1, "the attempt must be closed at once")
		})
	})
}

func TestCoresAreNotGivenTwiceToAWorkerThatComesBack(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		play(r, func(s *stage) {
			s.start("j", 2)
			s.holdClose, s.workerAlive = true, false // the gate does not respond to closes
			s.sleep(20 * time.Second)
			s.register(1)
			_, err := s.dispatch("k", 1, 5)
			require.ErrorIs(r, err, rpc.Busy, "the lost attempt still holds the cores")
			s.holdClose = false
			s.sleep(15 * time.Second)
			s.register(1)
			_, err = s.dispatch("k", 2, 5)
			require.NoError(r, err)
			_, err = s.dispatch("l", 1, 5)
			require.ErrorIs(r, err, rpc.Busy)
		})
	})
}

// The worker is lost after the dispatch, but before the gate's Open request arrives. The gate may have opened the
// attempt, and would then have a new manager start it. So its cores must not go to another job.
func TestAnAttemptThatIsLostBeforeItsOpeningKeepsItsCores(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		play(r, func(s *stage) {
			_, err := s.dispatch("j", 2, 5)
			require.NoError(r, err)
			s.workerAlive = false
			s.sleep(20 * time.Second)
			s.register(1)
			_, err = s.dispatch("k", 1, 5)
			require.ErrorIs(r, err, rpc.Busy)
			_, err = call[protocol.Taken](s, protocol.MethodJobEnd, &protocol.JobEnd{Job: "j", Token: 5})
			require.NoError(r, err)
			_, err = s.dispatch("k", 2, 5)
			require.NoError(r, err, "the end of the job frees its cores")
		})
	})
}

func TestADispatchIsIdempotentAndAStaleTokenIsRefused(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		play(r, func(s *stage) {
			first, err := s.dispatch("j", 1, 5)
			require.NoError(r, err)
			again, err := s.dispatch("j", 1, 5)
			require.NoError(r, err)
			require.Equal(r, first, again)
			_, err = s.dispatch("j", 1, 4)
			require.ErrorIs(r, err, rpc.NotOwner)
			_, err = s.dispatch("k", 1, 5)
			require.NoError(r, err, "one core was allocated, not two")
			_, err = s.dispatch("l", 0, 5)
			require.ErrorIs(r, err, rpc.Invalid)
			_, err = call[protocol.Taken](s, protocol.MethodJobEnd, &protocol.JobEnd{Job: "l", Token: 5})
			require.NoError(r, err)
			_, err = s.dispatch("l", 1, 5)
			require.ErrorIs(r, err, rpc.Conflict, "the end of the job has arrived before its dispatch")
		})
	})
}

// A worker may die after it has reported the end of an attempt, but before the gate has its last entry.
func TestAWorkerThatDiesAfterTheEndMayHaveKeptItsLastEntry(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		play(r, func(s *stage) {
			s.final = check.Draw(r, "the gate had all", true, false)
			s.start("j", 1)
			s.ended("j")
			s.workerAlive = false
			s.sleep(30 * time.Second)
			require.Len(r, s.closeTimes, 1)
			last := s.results[len(s.results)-1]
			if s.final {
				require.Len(r, s.results, 1, "nothing has changed")
				require.Equal(r, protocol.EndCompleted, last.State)
			} else {
				require.Equal(r, protocol.EndLost, last.State)
				require.Equal(r, uint64(2), last.Count) // the revision number of the result
			}
		})
	})
}

func TestAManagerThatIsAskedToStopEndsAllItsTasks(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		play(r, func(s *stage) {
			s.start("j", 1)
			s.holdClose, s.workerAlive = true, false
			s.sleep(20 * time.Second) // the manager is asking the gate to close the attempt
			s.manager.Stop()
			s.sleep(33 * time.Second) // the gate's response never arrives
			require.Empty(r, s.manager.Tasks())
		})
	})
}
