package sim

import (
	"context"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/eventtext"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// Node is a simulated process. It runs from boot to crash, and may be booted again. Its methods are for code
// outside the node: a scenario or a nemesis.
type Node struct {
	world       *World
	name        string
	boot        func(core.Env)
	lane        trace.Lane // names the node in the trace
	env         *env       // nil while the node is down
	incarnation int        // the number of the current incarnation, or of the last one if the node is down

	hasFixedPort bool // the node has listened at a port that it named
	hasWorkload  bool // a workload task has begun on the node

	paused      bool
	pausedSince time.Duration   // when the node was paused
	delayed     time.Duration   // for how long pauses and other delays have kept its tasks from running; see Delayed
	delays      []time.Duration // the start time of each injected delay of a call that now blocks a task of the node
	ready       []*task         // tasks that became ready while the node was paused
	stalls      *StallWeights   // the probabilities of delays of its tasks; nil: tasks are never delayed
	wall        wallClock
	stalled     uint64 // the number of steps of its tasks that were delayed
	drifted     uint64 // timers that clock drift has affected; see countDrift
	steady      int64  // drift of the monotonic clock, in parts per million
	disk        *Disk  // nil until the disk is first used
	identity    *core.Peer
	host        *host
	resolver    resolver
	postponed   []func() // actions of the node's endpoints that wait until the node is resumed
}

// AddNode creates a node and boots it. boot is the node's first task; nil if it has none. Names must be
// unique, and are also the host part of the nodes' addresses.
func (w *World) AddNode(name string, boot func(core.Env)) *Node {
	n := &Node{world: w, name: name, boot: boot, lane: trace.NewLane(name), incarnation: -1, host: &host{node: name}}
	n.Slow(false)
	if w.Node(name) != nil || name == "" {
		w.Fail(KeyConfig, fmt.Sprintf("sim: there are two nodes called %q, or a node without a name", name))
		return n
	}
	if w.byName == nil {
		w.byName = make(map[string]*Node)
	}
	w.byName[name] = n
	w.nodes = append(w.nodes, n)
	n.Restart()
	return n
}

// Node returns the node of this name, or nil.
func (w *World) Node(name string) *Node { return w.byName[name] }

// Nodes returns all nodes in the order in which they were added.
func (w *World) Nodes() []*Node { return append([]*Node(nil), w.nodes...) }

// Name returns the node's name.
func (n *Node) Name() string { return n.name }

// SetIdentity sets the name and role in the node's certificate. Peers see them in core.Message.Peer of each message
// that the node sends on "tcp" from now on. Without SetIdentity, a node has no certificate.
func (n *Node) SetIdentity(name, role string) { n.identity = &core.Peer{Name: name, Role: role} }

// Incarnation returns how often the node was restarted.
func (n *Node) Incarnation() int { return n.incarnation }

// Up reports whether the node was booted and has not crashed since. A paused node is up.
func (n *Node) Up() bool { return n.env != nil }

// Paused reports whether the node is paused.
func (n *Node) Paused() bool { return n.paused }

// Crash ends the node at once: its tasks, its connections, its memory. It does nothing if the node is down. A
// task of this node that calls Crash continues until its next call of its Env, which does not return.
func (n *Node) Crash() {
	if n.env != nil {
		n.end(eventtext.Crash)
		if n.disk != nil {
			n.disk.crash()
		}
	}
}

// exit ends the node like a program whose main function returns.
func (n *Node) exit() { n.end(eventtext.Exit) }

func (n *Node) end(how eventtext.Change) {
	if n.env == nil {
		return
	}
	n.traceChange(how)
	n.kill()
	n.world.net.nodeDown(n)
}

// kill ends the tasks of a node: none of them is resumed again. Their deferred calls run when the World is
// closed, or at the end of this step with Config.UnwindCrashed.
func (n *Node) kill() {
	e := n.env
	if e == nil {
		return
	}
	w := n.world
	for _, t := range e.tasks {
		w.cancel(&t.ticket) // removes the task from the World's schedule
	}
	e.dead = true
	for _, c := range e.timedContexts {
		w.cancel(&c.timer)
	}
	w.abandoned = append(w.abandoned, e.tasks...)
	w.needsAttention = true
	n.delayed = n.Delayed()
	n.delays = nil
	n.env, n.paused, n.ready = nil, false, nil
}

// Restart boots the node. If the node is up, Restart crashes it first. Only its disk and its clock settings survive.
func (n *Node) Restart() {
	n.Crash()
	n.incarnation++
	n.host = n.host.restarted()
	w := n.world
	e := &env{
		world: w, node: n, incarnation: n.incarnation, label: fmt.Sprintf("%s#%d", n.name, n.incarnation),
		steady: steadyClock{at: w.now, drift: n.steady}, // the node's monotonic clock
	}
	n.env = e
	n.traceChange(eventtext.Boot)
	if n.boot == nil {
		e.returned = true
		return
	}
	e.start("boot", nil, e.run)
}

// Stop requests the shutdown of the node: the Context of its Env ends. The program decides what happens then.
func (n *Node) Stop() {
	if n.env == nil {
		return
	}
	n.traceChange(eventtext.Stop)
	n.env.rootContext().end(context.Canceled)
}

// Pause stops the process while the rest of the World continues: its tasks do not run, but messages arrive,
// timers become due and its clocks continue. A task that is running is paused when it next waits.
func (n *Node) Pause() {
	if n.env == nil || n.paused {
		return
	}
	n.traceChange(eventtext.Pause)
	n.paused, n.pausedSince = true, n.world.now
}

// Resume continues a paused node, with everything that has become due.
func (n *Node) Resume() {
	if !n.paused {
		return
	}
	n.traceChange(eventtext.Resume)
	n.paused = false
	n.delayed += n.world.now - n.pausedSince
	ready := n.ready
	n.ready = nil
	for _, t := range ready {
		t.held = false
		n.world.wake(t, t.ticket.cause)
	}
	n.runPostponed()
}

// holdTask sets a ready task aside until the node resumes.
func (n *Node) holdTask(t *task) {
	if !t.woken && n.pausedSince > t.due { // woken: made ready by what it waited for, not by its own timer
		n.delayed += n.pausedSince - t.due // the task was already late before the pause
	}
	t.held, t.woken = true, false
	n.ready = append(n.ready, t)
}

// Slow sets whether the node's CPU is slow (Config.SlowStalls) or normal (Config.Stalls).
func (n *Node) Slow(slow bool) {
	config := &n.world.config
	weights := &config.Stalls
	if slow {
		weights = &config.SlowStalls
	}
	n.SetStalls(*weights)
}

// SetStalls sets, for this node alone, how likely its tasks are to be delayed by each length of time.
func (n *Node) SetStalls(weights StallWeights) {
	n.stalls = &weights
	if weights[1]|weights[2]|weights[3]|weights[4] == 0 {
		n.stalls = nil
	}
}

// The bounds of clock changes. Larger changes are reduced to the bound.
const (
	MaxDrift = 500_000                   // parts per million, either way
	MaxSkew  = 10 * 365 * 24 * time.Hour // the offset of a wall clock, either way
)

// SkewWall sets the node's wall clock to the true time + offset. The clock jumps there, also backwards.
func (n *Node) SkewWall(offset time.Duration) {
	offset = min(max(offset, -MaxSkew), MaxSkew)
	n.wall.set(offset, n.wall.drift, n.world.now)
	n.clockChanged(eventtext.Clock{Sets: eventtext.WallOffset, Offset: offset})
}

// JumpWall moves the node's wall clock by d from its current time.
func (n *Node) JumpWall(d time.Duration) {
	n.SkewWall(n.wall.read(n.world.now) - n.world.now + min(max(d, -MaxSkew), MaxSkew))
}

// DriftWall makes the node's wall clock fast by ppm parts per million; slow if negative.
func (n *Node) DriftWall(ppm int64) {
	ppm = min(max(ppm, -MaxDrift), MaxDrift)
	now := n.world.now
	n.wall.set(n.wall.read(now)-now, ppm, now)
	n.clockChanged(eventtext.Clock{Sets: eventtext.WallDrift, PPM: ppm})
}

// DriftSteady makes the node's monotonic clock fast by ppm parts per million; slow if negative. The clock never jumps.
func (n *Node) DriftSteady(ppm int64) {
	ppm = min(max(ppm, -MaxDrift), MaxDrift)
	n.steady = ppm
	n.clockChanged(eventtext.Clock{Sets: eventtext.MonotonicDrift, PPM: ppm})
	e := n.env
	if e == nil {
		return
	}
	w := n.world
	old := e.steady
	e.steady.setDrift(ppm, w.now)
	e.rescheduleTimers(old)
}

// Suspend pauses the node for d, and stops its monotonic clock meanwhile, as Linux does while a machine is suspended.
// Its wall clock continues. Its timers become due d later, and so do the retransmissions of its TCP. It has no effect
// on a node that is down or paused.
func (n *Node) Suspend(d time.Duration) {
	e := n.env
	if e == nil || n.paused || d <= 0 {
		return
	}
	n.Pause()
	n.host.suspend(n.world.now, d)
	old := e.steady
	e.steady.base, e.steady.at = old.read(n.world.now), n.world.now+d
	e.rescheduleTimers(old)
	n.world.MaybeAfter(d, n.name+" wakes up", func() {
		if n.env == e {
			n.Resume()
		}
	})
}

// rescheduleTimers recomputes when timers are due after the monotonic clock has changed. old is the clock before the
// change.
func (e *env) rescheduleTimers(old steadyClock) {
	w := e.world
	for _, t := range e.tasks { // timers of this clock are now due at another virtual time
		if t.ticket.pending && !t.woken && t.due > w.now {
			cause := t.ticket.cause
			w.cancel(&t.ticket)
			stall, rank := w.drawReady(t)
			e.countDrift()
			t.due = e.steady.timeOf(old.read(t.due), w.now)
			w.scheduleAt(&t.ticket, addTime(t.due, stall), rank, cause)
		}
	}
	e.removeExpiredTimers()
	for _, c := range e.timedContexts {
		e.countDrift()
		c.due = e.steady.timeOf(old.read(c.due), w.now)
		w.scheduleAt(&c.timer, c.due, 0, c.timer.cause)
	}
}

func (n *Node) traceChange(what eventtext.Change) {
	n.trace(trace.Node, string(what))
}

func (n *Node) clockChanged(change eventtext.Clock) {
	n.trace(trace.Clock, change.String())
}

func (n *Node) trace(kind trace.Kind, what string) {
	w := n.world
	id := w.emit(&n.lane, kind, w.event, uint64(max(n.incarnation, 0)), 0)
	w.trace.AddBytes([]byte(what))
	w.trace.Describe(what)
	if w.current == nil {
		w.event = id // outside the tasks, what follows is caused by the change
	}
}
