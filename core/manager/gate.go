package manager

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/role"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// gateLink is what gateLoop knows about the gate.
type gateLink struct {
	standing                   // whether the manager is registered, and whether the gate is lost
	incarnation uint64         // the number that the gate gave this manager's last registration
	answeredAt  core.Instant   // when the last acknowledged call was sent; initially the boot
	watch       jobclock.Watch // detects that this machine was suspended
	failedCalls int            // calls since the last response
}

// gateLoop registers at the gate and sends it heartbeats, at an interval and whenever the backpressure level changes.
func (m *Manager) gateLoop() {
	gate := gateLink{answeredAt: m.bootAt}
	for m.ctx.Err() == nil {
		sent := m.env.Now()
		m.gateContact.Call(m.gates.Current())
		if !gate.registered() {
			// standing.after returns the state that follows an event. The manager's main task has its own copy of the
			// state, which the functions passed to m.commands update.
			m.commands.MustDo(func() { m.standing = m.standing.after(registrationDue) })
		}
		announces := gate.registered() && m.draining.Load()
		hello, err := m.callGate(&gate, sent)
		if announces { // also after an error: a gate that is gone must not delay the shutdown
			m.commands.MustDo(func() { m.shutdownAnnounced = true })
		}
		// leaderless means that a gate may be alive, but none leads. A refused connection says nothing about that: that
		// gate is down, so it has no cancellations to pass on, and another gate may lead.
		if err == nil || errors.Is(err, rpc.StandBy) || errors.Is(err, rpc.Busy) || errors.Is(err, core.ErrIndefinite) {
			m.stops.leaderless.Store(err != nil)
		}
		m.exchangeStops() // a stop is a cancellation that is not in the ledger yet
		interval := m.config.Heartbeat
		if m.env.Rare("manager/short-heartbeat") {
			interval /= frequentHeartbeats
		}
		switch {
		case err != nil && gate.registered() && rpc.IsPermanent(err):
			gate.standing = gate.after(registrationDue) // the gate is new, or has forgotten this manager
			continue
		case err != nil:
			m.gateFailed(&gate, sent, err)
		case hello.Standby:
			m.gateStandby(&gate, sent)
		default:
			m.gateAnswered(&gate, sent, hello)
		}
		wait := interval - m.env.Now().Sub(sent)
		if !gate.registered() && gate.failedCalls > 0 {
			wait = m.retries.Wait(m.env.Rand(), gate.failedCalls)
		}
		_ = m.wakeGate.Wait(m.ctx, max(wait, 0)) // woken early by a change of level or cores
	}
}

// gateFailed handles a call that the gate did not respond to, and stops all load after the gate timeout. A call that
// was sent before the timeout proves nothing, because this process may have been paused or starved of CPU since;
// only a call that was sent after it counts.
func (m *Manager) gateFailed(gate *gateLink, sent core.Instant, err error) {
	gate.failedCalls++
	m.gateContact.Failed(m.env, err)
	if !gate.gateLost && sent.Sub(gate.answeredAt) >= m.config.gateTimeout() {
		gate.standing = gate.after(gateTimedOut)
		m.commands.MustDo(m.loseGate)
	}
	m.leaveStandby(err) // disconnects if err comes from a standby gate that shares its address with other gates
}

func (m *Manager) gateAnswered(gate *gateLink, sent core.Instant, hello protocol.GateHello) {
	m.gateContact.Answered(m.env)
	before := gate.answeredAt
	gate.answeredAt, gate.failedCalls = sent, 0
	m.gateAnsweredAt.Store(int64(sent))
	m.roundTrips.Add(sent, m.env.Now())
	if lost := gate.watch.Take(hello.Pulse, sent, m.env.Now()); lost > 0 {
		m.env.Log().Warn(jobclock.DescribeLoss(lost))
		m.suspendedFor.Add(int64(lost))
		m.commands.MustDo(func() { m.advanceJobClocks(lost, before) })
	}
	if gate.registered() {
		gate.standing = gate.after(heartbeatAnswered)
		// A manager takes no new work while it expects jobs, so it asks again if that list may be stale. A new
		// incarnation shows that the response to a registration was lost. A gate with no job left to hand over has
		// forgotten the expected ones.
		isStale := hello.Incarnation != gate.incarnation || len(hello.Adopt) == 0
		if isStale && m.awaitsJobs.Load() || m.env.Rare("manager/registers-again") {
			gate.standing = gate.after(registrationDue)
		}
		m.commands.Do(func() { m.handleHello(hello) }) // If the command queue is full, the next heartbeat tries again.
		return
	}
	gate.standing, gate.incarnation = gate.after(registrationAnswered), hello.Incarnation
	m.commands.MustDo(func() {
		m.beginTerm(&hello)
		m.standing = m.standing.after(registrationAnswered)
		m.handleHello(hello)
		m.awaitAdoptions(hello.Adopt)
	})
}

// loseGate makes the workers stop their load with their next heartbeats: nobody counts what they measure, and nobody
// could end the job. The workers keep their measurements until the gate returns, and the manager keeps their attempts,
// so that the rest of the planned load can still run then.
func (m *Manager) loseGate() {
	m.standing = m.standing.after(gateTimedOut)
	runs := func(j *job) bool { return !j.ended() }
	unknown := func(x *member) bool { return len(x.unverified) > 0 }
	if !slices.ContainsFunc(m.jobs, runs) && !slices.ContainsFunc(m.members, unknown) {
		return
	}
	m.env.Log().Error(fmt.Sprintf("load stops: no gate has responded for %v", m.config.gateTimeout()),
		"gate", string(m.config.Gate))
}

// callGate makes one call: a registration, or a heartbeat.
func (m *Manager) callGate(link *gateLink, sent core.Instant) (hello protocol.GateHello, err error) {
	timeout := m.config.Heartbeat
	if !link.registered() {
		timeout = role.RegistrationTimeout(m.config.Heartbeat, m.config.RetryMost, link.failedCalls)
	}
	ctx, cancel := rpc.WithTimeout(m.env, m.ctx, timeout)
	defer cancel()
	gate := m.gates.Current()
	defer func() { m.gates.Called(gate, err) }()
	if !link.registered() {
		return rpc.Call[protocol.GateHello](ctx, m.node, gate, core.Critical,
			protocol.MethodManagerRegister, &protocol.ManagerHello{
				Datacenter: m.config.Datacenter, Boot: m.boot, Cores: m.cores.Load(),
				Heartbeat: m.config.Heartbeat, Edition: protocol.Edition,
				Place: m.config.Place, GateTimeout: m.config.servesWorkersFor(),
				Workers: m.workers.count(), Dead: m.config.Dead, Grace: m.config.Grace,
				GateTimeoutSetting: m.config.gateTimeout(), GateSilence: m.gateSilence(), Stamp: uint64(sent),
				WorkersWait: m.callers.areWaiting(sent, &m.config),
			})
	}
	return rpc.Call[protocol.GateHello](ctx, m.node, gate, core.Critical,
		protocol.MethodManagerHeartbeat, &protocol.ManagerHeartbeat{
			Datacenter: m.config.Datacenter, Boot: m.boot, Level: backpressure.Level(m.level.Load()),
			Cores: m.cores.Load(), Free: m.free.Load(), Leaving: m.draining.Load(),
			Workers: m.workers.count(), Absences: m.workers.absences.published.Load(), Stamp: uint64(sent),
		})
}

// gateSilence returns the time since a gate last responded to this manager as the leader, or 0 if none has.
func (m *Manager) gateSilence() time.Duration {
	if at := core.Instant(m.gateAnsweredAt.Load()); at != 0 {
		return m.env.Now().Sub(at)
	}
	return 0
}

// handleHello processes the gate's hello. A gate with another boot id knows nothing of its predecessor's jobs, so they
// end here. Only the manager's task calls it.
func (m *Manager) handleHello(hello protocol.GateHello) {
	m.incarnation, m.standing = hello.Incarnation, m.standing.after(heartbeatAnswered)
	m.storeStops(hello.Stops)
	m.gateLevel = hello.Level
	if !m.gateLevel.Known() {
		m.gateLevel = backpressure.Reject
	}
	if m.gateBoot != hello.GateBoot {
		m.gateBoot = hello.GateBoot
		for _, j := range m.jobs {
			if j.gateBoot != hello.GateBoot && !j.ended() {
				m.env.Log().Warn("job ended: its gate was restarted", "job", j.id)
				m.end(j)
			}
		}
	}
	m.publish()
}
