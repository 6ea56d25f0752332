package scenarios

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// injection is a fault that is being injected. An intermittent fault has one injection for each piece, that is, for
// each period in which it is active.
type injection struct {
	stage *Stage
	fault
	// aimer injects aimed faults, which an event of the run triggers. It is nil for a fault that the run's plan has
	// scheduled at a fixed time.
	aimer                 *aimer
	gate, manager, worker string // the nodes that the fault may hit
}

// newInjection aims a fault at the nodes on the path from the worker f.near to the client.
func (s *Stage) newInjection(f fault, a *aimer) *injection {
	return &injection{
		stage: s, fault: f, aimer: a, gate: cmp.Or(s.audit.Leader().Node, topo.Gate),
		manager: topo.Manager(f.near.dc), worker: topo.Worker(f.near.dc, f.near.worker),
	}
}

// inject records a fault's outage, and injects the fault piece by piece.
func (u *userRun) inject(env core.Env, f fault) {
	const poll = 10 * time.Millisecond
	i := u.stage.newInjection(f, nil)
	began := u.stage.World.Now()
	u.stage.World.TraceFault(fmt.Sprintf("%s, for %v, near %s", f.name, f.lasts, i.worker))
	u.recordOutage(f.outage(began, u.plan.shape))
	if f.isContinuous {
		f.pausePoints = nil
	}
	// A pause lasts for f.gap or, if that is 0, until the gate has applied another entry.
	for n, end := range append(slices.Clip(f.pausePoints), 1) {
		left := func() time.Duration { return max(began+time.Duration(end*float64(f.lasts))-u.stage.World.Now(), 0) }
		if n > 0 {
			u.stage.sleep(env, min(f.gap, left()))
			for before := u.entries; f.gap == 0 && u.entries == before && left() > poll; {
				u.stage.sleep(env, poll)
			}
		}
		piece := *i
		piece.lasts = left()
		f.inject(&piece)
		u.stage.sleep(env, piece.lasts)
	}
}

func (i *injection) label() string {
	if i.aimer == nil {
		return string(i.name)
	}
	return i.aimer.label()
}

// begin records that an aimed fault begins, and returns the function to call when it is over; see aimer.beginFault. It
// does nothing for a planned fault, whose outage inject has recorded.
func (i *injection) begin(worker string) (healed func()) {
	if i.aimer == nil {
		return func() {}
	}
	return i.aimer.beginFault(worker)
}

// duringFault calls the function begin now, and the function end when the fault is over.
func (i *injection) duringFault(begin, end func()) {
	healed := i.begin("")
	begin()
	i.stage.World.After(i.lasts, "release", func() {
		end()
		healed()
	})
}

// pause pauses a node. It does not resume a process that another fault had paused, or that has restarted meanwhile.
func (i *injection) pause(name string) {
	node := i.stage.World.Node(name)
	wasRunning, incarnation := node.Up() && !node.Paused(), node.Incarnation()
	if wasRunning {
		i.stage.audit.Paused(name, i.lasts)
	}
	i.duringFault(node.Pause, func() {
		if wasRunning && node.Incarnation() == incarnation {
			node.Resume()
		}
	})
}

// suspend suspends a running node as if its machine slept: its monotonic clock stands still meanwhile.
func (i *injection) suspend(name string) {
	if node := i.stage.World.Node(name); node.Up() && !node.Paused() {
		i.stage.audit.Suspend(name, i.lasts)
		// Heartbeats need a while to reveal the suspension.
		i.stage.audit.Disturbed = max(i.stage.audit.Disturbed, i.stage.World.Now()+i.lasts+2*time.Second)
	}
}

// jump makes the wall clock of a node jump.
func (i *injection) jump(node string, by time.Duration) {
	i.stage.user.history.jumps = append(i.stage.user.history.jumps, node)
	i.stage.user.updateExpected()
	i.stage.World.Node(node).JumpWall(by)
}

// neverHealed is the duration of a fault that is never healed.
const neverHealed = -1

// restart crashes a node or, if leaves is set, shuts it down. It boots the node again after it has been down for a
// time.
func (s *Stage) restart(name string, leaves bool, down time.Duration, healed func()) {
	node := s.World.Node(name)
	incarnation := node.Incarnation()
	if leaves {
		node.Stop()
	} else {
		node.Crash()
	}
	var poll func()
	poll = func() {
		if node.Up() && node.HasTasks() && node.Incarnation() == incarnation {
			s.World.After(100*time.Millisecond, "leaving", poll)
			return
		}
		s.World.After(max(down, 0), "down", func() {
			if down != neverHealed && node.Incarnation() == incarnation {
				node.Restart()
			}
			healed()
		})
	}
	poll()
}

// crashPeer crashes a node, unless it is a client, which runs a script.
func (i *injection) crashPeer(name string) {
	if !topo.IsClient(name) {
		i.aimer.mayLoseWorker = i.aimer.mayLoseWorker || topo.IsWorker(name)
		i.stage.restart(name, false, i.lasts, i.begin(""))
	}
}

// holdFor stalls links for a time. World.Release would end the holds of other faults, too, so holdFor counts the holds
// of each link.
func (s *Stage) holdFor(lasts time.Duration, healed func(), links ...sim.Link) {
	for _, link := range links {
		s.World.Hold(link)
		s.holds[link]++
	}
	s.World.After(lasts, "release", func() {
		for _, link := range links {
			s.holds[link]--
			if s.holds[link] == 0 {
				s.World.Release(link)
			}
		}
		healed()
	})
}

func (i *injection) holdLink(l sim.Link) { i.stage.holdFor(i.lasts, i.begin(""), l) }

// stallLinks stalls the links between a node and its peers for a time.
func (s *Stage) stallLinks(node string, peers []string, lasts time.Duration, healed func()) {
	var links []sim.Link
	for _, peer := range peers {
		links = append(links, sim.Link{From: node, To: peer}, sim.Link{From: peer, To: node})
	}
	s.holdFor(lasts, healed, links...)
}

func (i *injection) drawLink() sim.Link {
	return check.Draw(i.stage.Run, i.label()+" affects", sim.Link{From: i.gate, To: i.manager},
		sim.Link{From: i.manager, To: i.gate}, sim.Link{From: i.manager, To: i.worker},
		sim.Link{From: i.worker, To: i.manager}, sim.Link{From: i.gate, To: topo.Client(0)})
}

// delayClass delays all messages of one class, so that other messages overtake them.
func (i *injection) delayClass() {
	const by = 400 * time.Millisecond
	class := check.Draw(i.stage.Run, i.label()+" delays", core.Normal, core.Normal, core.Low, core.High)
	i.stage.World.TraceFault(fmt.Sprintf("messages of the class %v are late for %v", class, i.lasts))
	i.addRule("late class", i.lasts+by, "", sim.DeliverAfter(by/2), func(p sim.Packet) bool { return p.Class == class })
}

// loseMethod drops all messages with the same RPC method and receiver as the last message that an aimed fault has hit.
// Messages of other methods thus overtake all their retries.
func (i *injection) loseMethod() {
	kinds, method, to := invariant.MessageKinds{}, i.aimer.method, i.aimer.link.To
	i.stage.World.TraceFault("each " + method + " to " + to + " is lost for " + i.lasts.String())
	i.addRule("lost method", i.lasts, i.worker, sim.DropPacket(), func(p sim.Packet) bool {
		return methodOf(kinds.Of(p.Body)) == method && p.Link.To == to
	})
}

// addRule adds a network rule that lasts for a time. The rule applies the verdict v, such as a drop, to each packet for
// which the function is returns true. worker names the worker that the fault may take down, or is empty.
func (i *injection) addRule(name string, lasts time.Duration, worker string, v sim.Verdict, is func(sim.Packet) bool) {
	healed := i.begin(worker)
	rule := i.stage.World.AddRule(name, func(p sim.Packet) sim.Verdict {
		if !isLedgerPacket(p) && is(p) {
			return v
		}
		return sim.NextRule()
	})
	i.stage.World.After(lasts, "release", func() {
		rule.Remove()
		healed()
	})
}
