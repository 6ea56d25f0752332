package manager

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/role"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// Manager is a running manager. New returns a Manager that listens. Run serves until the node is requested to stop, and
// then until the running jobs have ended or Config.StopWithin is over; the next manager adopts the unfinished jobs.
type Manager struct {
	env core.Env
	// ctx is the context of all tasks. It outlives the node's context, so that the shutdown can finish.
	ctx           context.Context
	untilShutdown context.Context // ends when shutdown is requested
	stop          context.CancelFunc
	config        Config
	node          *rpc.Node
	gates         *role.Gates
	endpoint      core.Endpoint // the endpoint that node uses
	gateContact   role.Contact  // owned by gateLoop, the "gate task", which sends heartbeats to the gate
	retries       rpc.RetryPolicy
	callers       callers      // since when workers have been calling this manager while it does not lead
	stops         stopKeeper   // job cancellations that no gate has stored yet
	suspendedFor  atomic.Int64 // time.Duration: how long this machine was suspended; set by gateLoop
	roundTrips    jobclock.RoundTrips
	boot          uint64 // random ID of this start of the process
	bootAt        core.Instant
	counters      counters
	workers       workers // counts of the workers by state
	rules         *rules  // invariants for simulated runs; nil in production

	wake     core.Signal // wakes loop, the "manager's task"
	commands *role.Commands
	// registrations and heartbeats hold the calls of workers. They wait apart from the commands, or the calls of many
	// workers would leave no room for dispatches.
	registrations, heartbeats *role.Commands
	relays                    *core.Mailbox[outgoing] // to the relay task, which has its own signal
	wakeGate                  core.Signal             // wakes the gate task, for example when the level has changed

	// The manager's task sets level, cores, free and draining; the gate task sends them to the gate.
	level    atomic.Uint32
	cores    atomic.Uint32
	free     atomic.Uint32
	draining atomic.Bool
	// gateAnsweredAt is the core.Instant at which the last heartbeat was sent that the gate acknowledged with this
	// manager as the leader. The gate task sets it.
	gateAnsweredAt atomic.Int64
	// withoutGate means that the gate has not responded for Config.GateTimeout. It is a copy of standing.gateLost for
	// the tasks that call workers. The manager's task sets it.
	withoutGate atomic.Bool
	// awaitsJobs is true while jobs of an earlier manager are expected from the gate. The manager's task sets it.
	awaitsJobs atomic.Bool

	// The fields below are owned by the manager's task.
	standing standing // whether this manager leads, and whether the gate responds
	members  members  // the registered workers
	// Worker processes that were declared lost, and may register again.
	lostWorkers       []lostWorker
	jobs              []*job
	deliveries        []*delivery // transfers of large requests and data files to workers
	waiting           []*attempt  // closed attempts that await a successor
	awaited           []*attempt  // attempts taken over from an earlier manager, whose workers may still register
	expected          []string    // jobs that the gate has named, and that have not arrived yet
	idleJobs          []string    // jobs that have arrived without load for this datacenter, and may get some later
	leaving           role.Shutdown
	shutdownAnnounced bool               // a heartbeat that announces the shutdown has returned
	relay             buffer             // workers' reports that wait to be sent to the gate
	encoded           []byte             // buffer in which reports are encoded to find their size
	gauge             backpressure.Gauge // backpressure from the fill of relay
	pressure          backpressure.Gauge // backpressure from Config.ExtraFill
	gateBoot          uint64             // ID of the start of the gate's process
	gateLevel         backpressure.Level
	incarnation       uint64 // assigned by the gate
	term              uint64 // the term in which this manager leads; 0 before the first
	leadsSince        core.Instant
}

// firstRetry is the longest wait before the first retry of a call.
const firstRetry = 200 * time.Millisecond

// New opens the manager's endpoint and registers its RPC handlers.
func New(env core.Env, config Config) (*Manager, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	config.Suspected = config.suspected()
	if env.Rare("manager/short-command-queue") {
		config.Commands = minCommands
	}
	if env.Rare("manager/short-stop") {
		config.StopWithin = min(shortStop, config.StopWithin)
	}
	if env.Rare("manager/small-relay-buffer") {
		config.RelayBuffer = minRelayBuffer
	}
	endpoint, err := env.Listen("tcp", config.Listen)
	if err != nil {
		return nil, fmt.Errorf("manager: listen on %s: %w", config.Listen, err)
	}
	if config.Place == "" {
		config.Place = string(endpoint.Addr())
		if placer, ok := endpoint.(peers.Placer); ok {
			config.Place = placer.Place()
		}
	}
	// With Preloads, peers may send large parts of a request ahead of the call.
	node, err := rpc.New(env, endpoint, rpc.Config{Permit: protocol.Permissions{}, Preloads: true})
	if err != nil {
		return nil, fmt.Errorf("manager: %w", err)
	}
	wake := env.NewSignal()
	owner := "manager of " + config.Datacenter
	now := env.Now()
	ctx, stop := env.WithCancel(context.Background())
	untilShutdown, leave := env.WithCancel(env.Context())
	queue := func(bound int) *role.Commands {
		return role.NewCommands(env, wake, role.CommandsConfig{
			Context: ctx, Owner: owner, Bound: bound, RetryAfter: min(firstRetry, config.RetryMost),
		})
	}
	m := &Manager{
		env:           env,
		ctx:           ctx,
		untilShutdown: untilShutdown,
		stop: func() {
			stop()
			leave()
		},
		config:   config,
		node:     node,
		endpoint: endpoint,
		gates:    role.NewGates(config.Gate), gateContact: role.NewContact("gate", config.Gate),
		boot:   env.Rand().Uint64() | 1,
		bootAt: now, leadsSince: now,
		wake:          wake,
		commands:      queue(config.Commands),
		registrations: queue(config.Commands),
		heartbeats:    queue(maxWorkers),
		relays:        core.NewMailbox[outgoing](env.NewSignal(), 1),
		wakeGate:      env.NewSignal(),
		retries: rpc.RetryPolicy{
			Timeout: config.CallTimeout, First: min(firstRetry, config.RetryMost), Most: config.RetryMost,
		},
	}
	m.rules = newRules(m)
	m.handle(node)
	return m, nil
}

func (m *Manager) handle(node *rpc.Node) {
	rpc.HandleInline(node, protocol.MethodWorkerRegister, m.register)
	rpc.HandleInline(node, protocol.MethodWorkerHeartbeat, m.heartbeat)
	rpc.HandleInline(node, protocol.MethodReport, m.report)
	rpc.HandleInline(node, protocol.MethodAttemptEnded, m.attemptEnded)
	rpc.Handle(node, protocol.MethodAttemptRefused, m.attemptRefused)
	rpc.HandleInline(node, protocol.MethodDispatch, m.dispatch)
	rpc.HandleInline(node, protocol.MethodOpen, m.open)
	rpc.HandleInline(node, protocol.MethodGateMarks, m.gateMarks)
	rpc.HandleInline(node, protocol.MethodAdopt, m.adopt)
	rpc.HandleInline(node, protocol.MethodExtend, m.extend)
	rpc.HandleInline(node, protocol.MethodJobEnd, m.jobEnd)
}

// Addr returns the address that workers dial.
func (m *Manager) Addr() core.Address { return m.node.Addr() }

// Run serves until the node is requested to stop and the shutdown has finished.
func (m *Manager) Run() error {
	defer m.stop()
	m.env.Go("manager", m.loop)
	m.env.Go("gate", m.gateLoop)
	m.env.Go("relay", m.relayLoop)
	m.env.Go("leave", m.awaitLeave)
	err := m.node.Serve(m.ctx)
	if m.ctx.Err() == nil {
		return fmt.Errorf("manager: %w", err)
	}
	m.env.Log().Info("manager stopped", "counters", role.CounterGroup(m.Counters()...))
	return nil // shutdown was requested
}

// loop owns the members, the jobs and the relay buffer. It runs commands first, then what is due.
func (m *Manager) loop() {
	for m.ctx.Err() == nil {
		// Serve the three queues in turn, so that none starves the others.
		command, registration, heartbeat := m.commands.RunNext(), m.registrations.RunNext(), m.heartbeats.RunNext()
		if command || registration || heartbeat {
			continue
		}
		now := m.env.Now()
		m.updateHealth(now)
		m.startSuccessors(now)
		m.removeOldJobs(now)
		m.flush(now)
		m.leave(now)                             // stops the manager if its shutdown has nothing left to wait for
		_ = m.wake.Wait(m.ctx, m.untilWork(now)) // the loop checks everything again, whatever woke it
	}
}

// untilWork returns how long the manager's task may sleep unless it is notified.
func (m *Manager) untilWork(now core.Instant) time.Duration {
	until := min(m.relay.untilFlush(now), m.untilSuccessor(now), m.untilGiveUpAwaited(now),
		m.leaving.UntilNext(now))
	for _, x := range m.members {
		until = min(until, m.config.untilHealthDrops(now.Sub(x.receivedAt)))
	}
	for _, j := range m.jobs {
		until = min(until, j.untilRemoved(m, now))
	}
	return max(until, time.Millisecond)
}
