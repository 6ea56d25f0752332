package gate

import (
	"context"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/internal/roletest"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/corelib/gateconfig"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

const defaultLease, defaultMemory = gateconfig.DefaultLease, gateconfig.DefaultMemory

// fewSeeds sets a small number of seeds. That is enough here, because the gate's tasks have little logic, and package
// scenarios tests the protocol.
var fewSeeds = simtest.Options{Seeds: need.Of(6, 20)} // 6 in quick tests, otherwise 20

const gateAt = core.Address("g:1")

// stage is a test fixture: a gate, and a scripted peer that acts as both manager and client.
type stage struct {
	term      uint64 // the manager's term in the response to the last registration
	run       *check.Run
	gate      *sim.Node
	peer      *sim.Node
	recorder  roletest.Recorder // records the gate's log, and selects its rare branches
	failure   error             // the error that Run may return
	underTest *Gate             // the gate that the node runs
	env       core.Env
	node      *rpc.Node

	pushed        []uint64     // push numbers, in order of arrival
	ignoresPushes bool         // pushes get no response
	before        func()       // runs before the response to the next pushes
	states        []fact.State // the state changes of the gate's jobs
	closes        []fact.StreamClosed
	ends          []fact.Ended // the results of the gate's jobs

	// The gate's requests to the datacenter.
	dispatched     []protocol.Dispatch
	jobEnds        []protocol.JobEnd
	adopted        []protocol.Adopt
	extensions     []protocol.Extend
	marks          []protocol.Mark
	adoptionsLost  int    // how many adoption requests get no response
	dispatchesLost int    // how many dispatches get no response
	dispatchesFail bool   // those dispatches get an error at once instead
	holder         string // the job that holds all cores since its dispatch got no response
	endRefusal     error  // the response to every message that a job has ended
	refusal        error  // the response to every dispatch
	noRoom         bool   // the datacenter has no room
	noRoomFrom     uint64 // datacenters whose manager has at least this incarnation have no room; 0: all have room
	cancelled      bool   // the datacenter knows that the job was cancelled
	beforeRefusal  func() // runs before a refusal for lack of room; nil: the refusal is sent at once

	lateQueuedStarts []fact.StartQueued // StartQueued facts about jobs that had already ended

	finalResult *protocol.JobResult // the newest result that was pushed

	batches        int  // the number of batches of pushes
	confirmsNoPush bool // pushes get a response that confirms no push

	observe func(event any) // is called with every fact; may be nil
}

// runScript runs a script against a gate.
func runScript(r *check.Run, change func(*Config), script func(s *stage)) {
	runScriptOn(r, nil, change, script)
}

// runScriptOn runs a script against a gate with a ledger on a disk. If disk is nil, the gate has no ledger.
func runScriptOn(r *check.Run, disk *memory.Disk, change func(*Config), script func(s *stage)) {
	(&stage{}).play(r, sim.Config{}, disk, change, script)
}

func (s *stage) play(r *check.Run, world sim.Config, disk *memory.Disk, change func(*Config), script func(s *stage)) {
	world.IgnoreDataRaces = true // The scripts read and set the memory of the nodes.
	w := r.World(world)
	s.run = r
	w.Observe(func(o sim.Observation) {
		if s.observe != nil {
			s.observe(o.Event)
		}
		switch f := o.Event.(type) {
		case fact.State:
			s.states = append(s.states, f)
		case fact.StreamClosed:
			s.closes = append(s.closes, f)
		case fact.Ended:
			s.ends = append(s.ends, f)
		case fact.StartQueued:
			if slices.ContainsFunc(s.states, func(state fact.State) bool {
				return state.Job == f.Job && state.To.Terminal()
			}) {
				s.lateQueuedStarts = append(s.lateQueuedStarts, f)
			}
		}
	})
	s.gate = w.AddNode("g", func(env core.Env) {
		config := DefaultConfig()
		config.Listen = string(gateAt)
		config.Retention, config.KeyMemory = 2*time.Second, 2*time.Second
		if disk != nil {
			config.Ledger = disk.Open(env)
		}
		if change != nil {
			change(&config)
		}
		g, err := New(s.recorder.Wrap(env, w.Now), config)
		require.NoError(r, err)
		s.underTest = g
		err = g.Run()
		require.ErrorIs(r, err, s.failure)
	})
	s.peer = w.AddNode("p", func(core.Env) {})
	w.Workload(s.peer, "script", func(env core.Env) {
		endpoint, err := env.Listen("tcp", "p:1")
		require.NoError(r, err)
		s.env = env
		s.node, err = rpc.New(env, endpoint, rpc.Config{})
		require.NoError(r, err)
		s.addHandlers()
		env.Go("serve", func() { _ = s.node.Serve(env.Context()) })
		script(s)
		// The gate must neither poll nor leave the contexts of timeouts uncancelled.
		require.NoError(r, s.recorder.CheckNoWaste(w.Now()))
	})
	require.Nil(r, w.Run())
}

func (s *stage) addHandlers() {
	rpc.HandleInline(s.node, protocol.MethodDispatch, s.dispatch)
	taken := func(_ core.Address, _ *protocol.Open, r rpc.Responder) { r.Reply(&protocol.Taken{}) }
	rpc.HandleInline(s.node, protocol.MethodOpen, taken)
	rpc.HandleInline(s.node, protocol.MethodJobEnd,
		func(_ core.Address, in *protocol.JobEnd, r rpc.Responder) {
			s.jobEnds = append(s.jobEnds, *in)
			if s.endRefusal != nil {
				r.Fail(s.endRefusal)
				return
			}
			r.Reply(&protocol.Taken{})
		})
	rpc.HandleInline(s.node, protocol.MethodAdopt,
		func(_ core.Address, in *protocol.Adopt, r rpc.Responder) {
			if s.adoptionsLost > 0 {
				s.adoptionsLost--
				return
			}
			s.adopted = append(s.adopted, *in)
			r.Reply(&protocol.Taken{})
		})
	rpc.HandleInline(s.node, protocol.MethodExtend,
		func(_ core.Address, in *protocol.Extend, r rpc.Responder) {
			s.extensions = append(s.extensions, *in)
			r.Reply(&protocol.Taken{})
		})
	rpc.HandleInline(s.node, protocol.MethodGateMarks, s.takeMarks)
	rpc.HandleInline(s.node, protocol.MethodPush, s.takePushes)
}

func (s *stage) takePushes(_ core.Address, in *protocol.PushBatch, r rpc.Responder) {
	if s.ignoresPushes {
		return
	}
	s.batches++
	last := uint64(0)
	for _, p := range in.Pushes {
		s.pushed = append(s.pushed, p.Number)
		last = p.Number
		if p.Final != nil {
			s.finalResult = p.Final
		}
	}
	if s.confirmsNoPush {
		last = 0
	}
	if before := s.before; before != nil {
		s.before = nil
		s.env.Go("before", func() {
			before()
			r.Reply(&protocol.PushTaken{Through: last})
		})
		return
	}
	r.Reply(&protocol.PushTaken{Through: last})
}

func (s *stage) dispatch(_ core.Address, in *protocol.Dispatch, r rpc.Responder) {
	s.dispatched = append(s.dispatched, *in)
	if s.dispatchesLost > 0 {
		s.dispatchesLost--
		if s.dispatchesFail {
			r.Fail(rpc.Errorf(rpc.FirstOwn, "out of order")) // the first application-defined error code
		} else {
			s.holder = in.Job
		}
		return
	}
	if s.refusal != nil {
		r.Fail(s.refusal)
		return
	}
	if s.noRoom || s.noRoomFrom > 0 && in.Manager >= s.noRoomFrom || s.holder != "" && s.holder != in.Job {
		s.refuse(r)
		return
	}
	if s.cancelled {
		r.Reply(&protocol.Split{Cancelled: true})
		return
	}
	r.Reply(&protocol.Split{Shards: []protocol.Shard{
		{Cores: in.Workflow.Cores, Plan: in.Workflow.Plan, Worker: "w", Incarnation: 9},
	}})
}

func (s *stage) takeMarks(_ core.Address, in *protocol.Marks, _ rpc.Responder) {
	s.marks = append(s.marks, in.Marks...)
}

// refuse responds that there is no room.
func (s *stage) refuse(r rpc.Responder) {
	if s.beforeRefusal == nil {
		r.Fail(rpc.Errorf(rpc.Busy, "no room"))
		return
	}
	s.env.Go("refuse", func() {
		s.beforeRefusal()
		r.Fail(rpc.Errorf(rpc.Busy, "no room"))
	})
}

// call makes one call to the gate.
func call[Resp any, P interface {
	*Resp
	wire.Message
}](s *stage, method string, request wire.Message) (Resp, error) {
	ctx, cancel := rpc.WithTimeout(s.env, context.Background(), 10*time.Second)
	defer cancel()
	return rpc.Call[Resp, P](ctx, s.node, gateAt, core.High, method, request)
}

func (s *stage) sleep(d time.Duration) { _ = s.env.Sleep(s.env.Context(), d) }

// job registers the datacenter and submits a job; it returns once its attempts are open.
func (s *stage) job(workflows ...string) protocol.Submitted {
	return s.submit("k", func(spec *protocol.JobSpec) {
		for _, name := range workflows {
			w := spec.Workflows[0]
			w.Name = name
			spec.Workflows = append(spec.Workflows, w)
		}
	})
}

// submit is like job, with a key and changes to the specification.
func (s *stage) submit(key string, change func(*protocol.JobSpec)) protocol.Submitted {
	s.register(7)
	spec := goodJob()
	spec.Datacenters = []string{"dc"}
	spec.ResultWait = time.Second
	change(&spec)
	job, err := call[protocol.Submitted](s, protocol.MethodSubmit, &protocol.Submit{Key: key, Spec: spec})
	require.NoError(s.run, err)
	s.sleep(time.Second)
	return job
}

// register registers the peer as the manager of datacenter dc. boot identifies the start of the manager's process.
func (s *stage) register(boot uint64) protocol.GateHello {
	manager := hello("dc", boot)
	reply, err := call[protocol.GateHello](s, protocol.MethodManagerRegister, &manager)
	require.NoError(s.run, err)
	s.term = reply.Term
	return reply
}

// closeRequest returns the manager's request to close the stream of a workflow's first attempt, whose worker is dead.
func (s *stage) closeRequest(job, workflow string) *protocol.CloseStream {
	return &protocol.CloseStream{
		Stream: stats.Stream{Job: job, Datacenter: "dc", Workflow: workflow, Attempt: 1},
		Token:  1, Worker: "w", Incarnation: 9, Reason: "dead", Term: s.term,
	}
}

// end closes the stream of a workflow, and reports the workflow as completed.
func (s *stage) end(job, workflow string) {
	_, err := call[protocol.StreamClosed](s, protocol.MethodStreamClose, s.closeRequest(job, workflow))
	require.NoError(s.run, err)
	_, err = call[protocol.Taken](s, protocol.MethodResult, &protocol.Result{
		Job: job, Workflow: workflow, Datacenter: "dc", Token: 1, Incarnation: 1, Count: 1, Send: 1,
		State: protocol.EndCompleted, Attempts: []protocol.AttemptEnd{{Attempt: 1, Worker: "w"}},
	})
	require.NoError(s.run, err)
}
