package model

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
)

// faults is what went wrong in a run, as far as the model knows. It decides how much of the elapsed time counts against
// the time limits of the rules.
type faults struct {
	world        *sim.World           // nil over TCP
	recoveryTime func() time.Duration // how long the cluster may take to recover fully from a fault

	declared         bool          // the script injects no fault without informing the model
	aimed            bool          // the script calls Disturb for each fault; see ExpectRecovery
	firstDisturbance time.Duration // the first call of Disturb, or never; later time does not count for limits
	failed           []string      // the workers named in calls of Disturb
	pressure         bool          // a manager has an external source of backpressure
	outages          int           // the number of ledger outages
	boots            []boot
	epoch            stats.Time    // the reading of the gate's wall clock when the run began
	maxSilence       time.Duration // the longest time for which a worker may run load without a response
	delays           []delay
	down             map[string]bool // the nodes that were down at the last sample

	joined          []string      // the datacenters in which a manager has begun to lead
	lastManagerJoin time.Duration // when the latest of those managers began to lead
	// The lowest and the highest value that epoch would have by the wall clock of any gate, at the times when that gate
	// used its ledger.
	earliestEpoch, latestEpoch stats.Time
	gateSetBack                bool // a gate has read its ledger with a clock that was behind, or was suspended
	managerSuspended           bool

	// classifyFaults derives these fields at the end of the run.
	gateRestarted, wallClockMoved bool // wallClockMoved: a wall clock may differ from virtual time
	kind                          runKind
}

// runKind classifies a run by its faults, which decide the rules that apply.
type runKind uint8

const (
	anyFaults      runKind = iota // also a run over TCP, or with rare branches, which delay almost anything
	calm                          // no fault at all
	workersCrashed                // only crashes of workers
	gateAway                      // only outages of the ledger, or crashes of a gate that has a ledger
	interrupted                   // only faults that may cost nothing but time; see Disturb
	workersFailed                 // interruptions, and failures of workers
)

// boot is a start of a node's process.
type boot struct {
	node string
	at   time.Duration
}

// delay is a sample of the total time, over all nodes, for which nodes were paused or their tasks were late.
type delay struct{ at, sum time.Duration }

// Watch tells the model its World. declared means that the script injects no faults by itself.
func (m *Model) Watch(world *sim.World, declared bool, settle func() time.Duration) {
	m.faults.world, m.faults.declared, m.faults.down = world, declared, map[string]bool{}
	m.faults.recoveryTime, m.faults.firstDisturbance, m.terms = settle, never, map[string]uint64{}
	world.Every(256, m.faults.sample)
}

// DeclareAllFaults promises that the script tells the model of every fault that it injects, other than crashes.
func (m *Model) DeclareAllFaults() { m.faults.declared = true }

// ExpectRecovery promises that the script tells the model of every fault, by Disturb.
func (m *Model) ExpectRecovery() { m.faults.declared, m.faults.aimed = true, true }

// Disturb records that a worker crashes, leaves, or is cut off. If worker is empty, it records an interruption: a fault
// that may only cost time, because retries, the ledger and the handover of jobs to a new manager must hide it.
func (m *Model) Disturb(worker string) {
	m.locked(func() {
		if f := &m.faults; f.aimed {
			f.firstDisturbance = min(f.firstDisturbance, f.now())
			if worker != "" {
				f.failed = append(f.failed, worker)
			}
		}
	})
}

// LedgerFails records an outage of the ledger.
func (m *Model) LedgerFails() { m.locked(func() { m.faults.outages++ }) }

// Booted records that a process of a gate, manager or worker begins.
func (m *Model) Booted(node string, env core.Env) {
	m.locked(func() {
		if node == topo.Gate && m.faults.epoch == 0 {
			m.faults.epoch = stats.At(env.Wall()).Add(-m.faults.now())
		}
		m.faults.boots = append(m.faults.boots, boot{node, m.faults.now()})
	})
}

// RecordManager records the configuration of a manager.
func (m *Model) RecordManager(c *manager.Config) {
	m.locked(func() {
		m.faults.pressure = m.faults.pressure || c.ExtraFill != nil && !m.faults.aimed
		m.faults.maxSilence = max(m.faults.maxSilence, c.Dead+c.Grace)
	})
}

func (f *faults) now() time.Duration {
	if f.world == nil {
		return 0
	}
	return f.world.Now()
}

// sample records the delays of the nodes, and which nodes are down. It also runs after the last step, because all nodes
// are down by the time that the model checks the run.
func (f *faults) sample() {
	if !f.declared {
		return
	}
	d := delay{at: f.now()}
	for _, node := range f.world.Nodes() {
		d.sum += node.Delayed()
		f.down[node.Name()] = !node.Up() || f.aimed && !node.HasTasks()
	}
	f.delays = append(f.delays, d)
}

// maxStall is how late a task may run. A stall is added to its node's delay when the stall begins, or, if a timer wakes
// the task, when the stall ends.
const maxStall = 100 * time.Millisecond

// netElapsed returns the time between two moments, minus the delays of all nodes. Time after firstDisturbance does not
// count. If in doubt, the result is too short rather than too long.
func (f *faults) netElapsed(from, to time.Duration) time.Duration {
	counted := to // delays that were sampled up to this time are subtracted; see maxStall
	if to > f.firstDisturbance {
		counted = min(to, f.firstDisturbance+maxStall)
	}
	from, to = min(from, f.firstDisturbance), min(to, f.firstDisturbance)
	all, before := f.delays, time.Duration(0)
	first := sort.Search(len(all), func(i int) bool { return all[i].at >= from-maxStall })
	last := sort.Search(len(all)-1, func(i int) bool { return all[i].at > counted })
	if first > 0 {
		before = all[first-1].sum
	}
	return to - from - max(all[last].sum-before, 0)
}

// classifyFaults decides which kind of run it was.
func (m *Model) classifyFaults() {
	f := &m.faults
	f.gateRestarted, f.wallClockMoved = m.shape.Gates > 0, f.world == nil || m.ClockSpread() > 0 || f.gateSetBack
	if m.faults.world == nil {
		return
	}
	if m.shape.Gates > 0 && !f.wallClockMoved { // The first gate, whose clock Booted has read, may never have led.
		f.epoch = cmp.Or(f.latestEpoch, f.epoch)
	}
	other := !f.declared || f.pressure ||
		slices.ContainsFunc(m.jobs, func(j *job) bool { return j.submitted == nil || !j.isObserved() }) ||
		slices.ContainsFunc(m.faults.world.RareBranches(), func(b sim.RareBranch) bool { return b.Taken })
	for _, c := range m.faults.world.FaultCounts() {
		wall := c.Kind == sim.FaultWallSkew || c.Kind == sim.FaultWallDrift || c.Kind == sim.FaultWallJump
		f.wallClockMoved = f.wallClockMoved || wall && c.Injected > 0
		other = other || c.Injected > 0 && c.Kind != sim.FaultCrash && c.Kind != sim.FaultCrashForGood
	}
	var crashed []string
	booted := map[string]bool{}
	for _, b := range f.boots {
		if f.down[b.node] || booted[b.node] {
			crashed = append(crashed, b.node)
		}
		booted[b.node] = true
	}
	gateCrashed, workerCrashed := slices.ContainsFunc(crashed, topo.IsGate), slices.ContainsFunc(crashed, topo.IsWorker)
	managerCrashed := slices.ContainsFunc(crashed, topo.IsManager)
	nodes := len(booted)
	f.gateRestarted = f.gateRestarted || gateCrashed
	away := gateCrashed || f.outages > 0
	switch {
	case f.aimed && !other && (f.firstDisturbance != never || m.shape.Gates+m.shape.Standbys > 0):
		f.kind = interrupted
		if len(f.failed) > 0 {
			f.kind = workersFailed
		}
	case other || managerCrashed || nodes != 1+m.shape.Datacenters*(1+m.shape.Workers):
	case away && !workerCrashed && m.shape.Disk:
		f.kind = gateAway
	case !away && workerCrashed:
		f.kind = workersCrashed
	case !away:
		f.kind = calm
	}
}

// Coverage returns, once the run has ended, the coverage state that says which rules have applied; or "".
func (m *Model) Coverage() string {
	return [...]string{
		calm: CalmRun, workersCrashed: WorkersCrashed, gateAway: GateAway, interrupted: Interrupted,
		workersFailed: WorkersFailed,
	}[m.faults.kind]
}

// The coverage states of runs in which the model knew all faults.
const (
	CalmRun        = "nothing failed"
	WorkersCrashed = "only workers crashed"
	GateAway       = "only the gate was away"
	Interrupted    = "all faults had to be hidden"
	WorkersFailed  = "workers failed, and the cluster had to recover"
)

func (f *faults) isFaultFree() bool { return f.kind == calm }

// losesNothing reports whether the run had no faults, or only interruptions.
func (f *faults) losesNothing() bool { return f.isFaultFree() || f.kind == interrupted }

// isUndisturbed reports whether no fault can have affected a call.
func (f *faults) isUndisturbed(c *call) bool {
	return f.isFaultFree() || f.losesNothing() && c.ended < f.firstDisturbance
}

// hasSteadyClock reports whether the clock of every job has followed virtual time, apart from drift. A jump of a gate's
// wall clock can affect a job's clock in two cases. A restarted gate restores the job's clock from its wall clock. And
// if a manager has counted its suspension twice, the jump can make that wrong count look right.
func (f *faults) hasSteadyClock() bool {
	return f.world != nil && (!f.wallClockMoved || !f.gateRestarted && !f.managerSuspended)
}

// MayLoseTime reports whether it is possible that no node knows for how long a job's load has run. That happens if a
// gate whose clock is behind has handed the job to a new manager, or if a suspended manager could not learn the time
// from the gate. The manual documents this limit.
func (m *Model) MayLoseTime(job string) bool {
	f := &m.faults
	return f.gateSetBack && m.adopted[job] ||
		f.managerSuspended && (f.gateSetBack || f.bootedIn(topo.Gate, time.Second, f.now()))
}

// Suspended records that the monotonic clock of a node stands still for a while.
func (m *Model) Suspended(node string) {
	f := &m.faults
	f.gateSetBack, f.managerSuspended = f.gateSetBack || topo.IsGate(node), f.managerSuspended || topo.IsManager(node)
}

// ClockSpread returns by how much the wall clocks of gates have differed so far. A restored job may be that far ahead.
func (m *Model) ClockSpread() time.Duration { return m.faults.latestEpoch.Sub(m.faults.earliestEpoch) }

// bootedIn reports whether a node has begun a process between two times. A restart may take no time.
func (f *faults) bootedIn(node string, from, until time.Duration) bool {
	return slices.ContainsFunc(f.boots, func(b boot) bool {
		return b.node == node && b.at >= from && b.at <= until
	})
}

// maxWithDrift and minWithDrift bound how long d may last on a monotonic clock that drifts.
func maxWithDrift(d time.Duration) time.Duration { return d + d/18 + time.Millisecond }
func minWithDrift(d time.Duration) time.Duration { return d - d/18 - time.Millisecond }

// maxLag is the longest time that a cluster without faults takes to pass something on through all roles, with a write
// to the ledger at each step. Delays of nodes are added to it.
const maxLag = 700 * time.Millisecond
