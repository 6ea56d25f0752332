package scenarios

import (
	"cmp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/incidents"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// This file injects the faults of an incident: the outages that a gate has recorded during a real load test. A gate
// knows the time of a fault only to about a heartbeat, and cannot tell a crash from a pause or a partition. So each run
// draws the exact time and the kind of each fault. By default a fault is as it was recorded.

// incidentReconnect is how long nodes with default settings take to reconnect to a restarted node.
const incidentReconnect = 9 * time.Second

// armedFault is a fault that is injected when a node records a certain kind of fact.
type armedFault struct {
	moment   moment        // the kind of fact that triggers the fault
	delay    time.Duration // from the fact to the fault
	inject   func()
	released bool // the injection has been scheduled
}

// release schedules the injection of a fault, unless it is already scheduled.
func (r *incidentRun) release(a *armedFault) {
	if !a.released {
		a.released = true
		r.stage.World.After(a.delay, "incident", a.inject)
	}
}

// schedule arranges that a fault is injected near its recorded time. In some runs, the fault follows right after a fact
// that a node records near that time.
func (r *incidentRun) schedule(f incidents.Fault, label string) {
	const ms, near = time.Millisecond, 1500 * time.Millisecond
	if f.KeepsJobQueued() { // the job is queued from the start, so only the end of its wait is scheduled
		r.stage.World.After(f.Until, "dequeue", func() {
			r.pending--
			r.dequeue() // lets the job leave the gate's queue
		})
		return
	}
	lasts := max(f.Until-f.From+check.Draw(r.stage.Run, label+" lasts longer by", 0, 0, -300*ms, -near, 500*ms), 0)
	inject := func() {
		r.pending--
		r.injectFault(f, label, lasts)
	}
	if !check.Draw(r.stage.Run, label+" is aimed", false, false, true) {
		shift := check.Draw(r.stage.Run, label+" is shifted by", 0, 2*ms, 30*ms, 110*ms, 240*ms, 900*ms, -70*ms, -near)
		r.stage.World.After(max(f.From+shift, 0), "incident", inject)
		return
	}
	a := &armedFault{
		moment: check.Draw(r.stage.Run, label+" comes when", laterMoments()...), inject: inject,
		delay: check.Draw(r.stage.Run, label+" is delayed by", 0, ms/2, 3*ms/2, 4*ms, 25*ms),
	}
	r.stage.World.After(max(f.From-near, 0), "aim", func() { r.armed = append(r.armed, a) })
	r.stage.World.After(f.From+near, "aim", func() { r.release(a) })
}

// injectFault injects a fault for a duration. r.beginFault tells the invariants that a fault begins, and returns the
// function that reports its end. Its argument is the worker that the fault affects, or "" for other nodes.
func (r *incidentRun) injectFault(f incidents.Fault, label string, lasts time.Duration) {
	if f.Permanent {
		lasts = neverHealed
	}
	datacenter, gate := topo.Datacenter(f.Datacenter), cmp.Or(r.stage.audit.Leader().Node, topo.Gate)
	manager := cmp.Or(r.leaders[datacenter], topo.Manager(f.Datacenter))
	switch {
	case f.OfClient():
		r.stage.Host.Workload(topo.Client(0), label, func(env core.Env) { r.request(env, f.Kind, label) })
	case f.OfWorker():
		r.failWorkers(f, label, lasts)
	case f.Permanent && (f.Kind == incident.GateReplaced || f.Kind == incident.GateLost):
		r.loseForGood(f, r.stage.audit.Shape.GateNames(), r.script.GateTimeout+incidentReconnect)
	case f.Permanent:
		r.loseForGood(f, r.stage.audit.Shape.ManagersOf(datacenter), r.script.Dead+r.script.Grace)
	case f.IsLevel():
		r.raiseLevel(f.Kind, lasts)
	case f.Kind == incident.LedgerFailed:
		healed := r.beginFault("")
		r.stage.Host.Workload(topo.Client(0), label, func(env core.Env) {
			r.stage.failLedger(env, lasts)
			healed()
		})
	case f.Kind == incident.GateStalled:
		r.pause(gate, lasts, r.beginFault(""))
	case f.Kind == incident.GateReplaced && r.stage.Shape.Gates > 0:
		r.takeDownStandbys(f, gate, r.stage.audit.Shape.GateNames(), lasts)
		r.silence(f, label, gate, []string{topo.Ledger}, lasts)
	case f.Kind == incident.GateReplaced, f.Kind == incident.GateLost:
		r.takeDown(gate, f.Graceful, lasts, r.beginFault(""))
	case f.Kind == incident.ManagerRestarted:
		r.takeDown(manager, f.Graceful, lasts, r.beginFault(""))
	default:
		r.takeDownStandbys(f, manager, r.stage.audit.Shape.ManagersOf(datacenter), lasts)
		r.silence(f, label, manager, r.stage.audit.Shape.GateNames(), lasts)
	}
}

// loseForGood permanently takes down a leader that was not replaced in the incident, with its standbys. Nothing can
// tell workers to stop then, so the fault lasts until the workers stop by themselves.
func (r *incidentRun) loseForGood(f incidents.Fault, nodes []string, stopsAfter time.Duration) {
	for _, node := range nodes {
		healed := r.beginFault("")
		r.takeDown(node, f.Graceful, neverHealed, func() { r.stage.World.After(stopsAfter, "load stopped", healed) })
	}
}

// takeDown crashes a node, or shuts it down if leaves is set, and restarts it after the time down. Unlike with
// Stage.restart, a node that has shut down for good also closes its connections, as a process does.
func (r *incidentRun) takeDown(name string, leaves bool, down time.Duration, healed func()) {
	r.stage.restart(name, leaves, down, func() {
		if node := r.stage.World.Node(name); down == neverHealed && !node.HasTasks() {
			node.Crash()
		}
		healed()
	})
}

// silence makes a leader unreachable by a crash, a pause or a partition, which its peers cannot tell apart. If the
// leader was replaced in the incident, it returns only after the failover.
func (r *incidentRun) silence(f incidents.Fault, label, node string, peers []string, lasts time.Duration) {
	const crash, pause, partition = "a crash", "a pause", "a partition"
	healed, how := r.beginFault(""), crash
	switch {
	case f.Graceful:
	case f.Kind == incident.ManagerSilent:
		how = check.Draw(r.stage.Run, label+" is", partition, pause)
	default:
		how = check.Draw(r.stage.Run, label+" is", crash, crash, partition, pause)
		lasts += check.Draw(r.stage.Run, label+" ends after another", 10*time.Second, 2*time.Second)
	}
	switch how {
	case crash:
		r.takeDown(node, f.Graceful, lasts, healed)
	case partition:
		r.stage.stallLinks(node, peers, lasts, healed)
	case pause:
		r.pause(node, lasts, healed)
	}
}

// pause pauses a node for a time.
func (r *incidentRun) pause(node string, lasts time.Duration, healed func()) {
	r.stage.World.Node(node).Pause()
	r.stage.World.After(lasts, "resume", func() {
		r.stage.World.Node(node).Resume()
		healed()
	})
}

// takeDownStandbys crashes all nodes but their leader for a time, if the fault includes them.
func (r *incidentRun) takeDownStandbys(f incidents.Fault, leader string, nodes []string, lasts time.Duration) {
	for _, node := range nodes {
		if f.Standbys && node != leader {
			r.takeDown(node, false, lasts, r.beginFault(""))
		}
	}
}

// raiseLevel raises the backpressure level of the first datacenter for a time. That lasts at least a heartbeat, because
// the manager reads the pressure once a heartbeat.
func (r *incidentRun) raiseLevel(level incident.Kind, lasts time.Duration) {
	fill := map[incident.Kind]float64{incident.Throttle: 0.75, incident.Batch: 0.9, incident.Reject: 1}[level]
	healed := r.beginFault("")
	r.extraFills = append(r.extraFills, fill)
	r.stage.World.After(max(lasts, r.script.Heartbeat), "relief", func() {
		i := slices.Index(r.extraFills, fill)
		r.extraFills = slices.Delete(r.extraFills, i, i+1)
		healed()
	})
}

// request repeats a client's request from the incident. It ignores the response, which the invariants check.
func (r *incidentRun) request(env core.Env, kind incident.Kind, label string) {
	change := protocol.Change{Job: r.job}
	switch kind {
	case incident.Cancelled:
		_, _ = r.stage.audit.Cancel(env, r.client, r.job, label)
		return
	case incident.Paused:
		change.Action = load.Pause
	case incident.Resumed:
		change.Action = load.Resume
	default:
		var names []string
		for _, w := range r.script.Job.Workflows {
			names = append(names, w.Name)
		}
		change.Workflow = check.Draw(r.stage.Run, label+" of", names...)
		change.Rate = load.PerSecond(check.Draw(r.stage.Run, label+" to", uint64(30), 12))
	}
	_, _ = r.stage.audit.Model.Change(env.Context(), r.client, change)
}
