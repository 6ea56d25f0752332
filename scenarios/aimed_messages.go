package scenarios

import (
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// aimAtMessages injects each of the aimer's faults while a message is in transit, and loses or delays that message.
// Only the first message of each kind since the last fault is a candidate. So a rare kind, such as the request to a new
// manager to adopt running load, is hit as often as a heartbeat. A kind that first appears after a fault is hit more
// often, because it belongs to the recovery.
func (a *aimer) aimAtMessages() {
	// seenBy maps each kind of message to the number, from 1, of the latest fault for which it was a candidate.
	kinds, seenBy := invariant.MessageKinds{}, map[string]int{}
	oneIn := check.Draw(a.stage.Run, "kinds of messages for each fault", uint32(24), 16, 8)
	// hinders says whether messages are also lost or delayed while the cluster recovers from a fault.
	hinders := check.Draw(a.stage.Run, "further messages of a recovery are lost or late", false, a.longDelays != nil)
	a.isDue = false
	a.stage.World.AddRule("aimed fault", func(p sim.Packet) sim.Verdict {
		if a.maxFaults == 0 || a.stage.audit.Settling || isLedgerPacket(p) {
			return sim.NextRule()
		}
		kind := kinds.Of(p.Body)
		if a.isDue || seenBy[kind] > a.nextFault {
			return sim.NextRule()
		}
		outOf := oneIn
		if a.nextFault > 0 && seenBy[kind] == 0 {
			outOf = 3
		}
		seenBy[kind] = a.nextFault + 1
		switch {
		case a.nextFault < a.maxFaults && a.stage.World.Chance(choice.Fault, a.label()+" comes at "+kind, 1, outOf):
			return a.hit(p, kind)
		case hinders && a.unsettled > 0 && a.stage.World.Chance(choice.Fault, a.label()+" hinders "+kind, 1, outOf):
			return a.dropOrDelay(a.label()+" delays "+kind+" by", nil)
		}
		return sim.NextRule()
	})
}

// hit injects the next fault at or near the nodes that a packet travels between, and loses or delays that packet.
func (a *aimer) hit(p sim.Packet, kind string) sim.Verdict {
	near := a.aimAt(p, kind)
	a.isDue = true
	a.stage.World.After(0, "aim", func() {
		for range check.Draw(a.stage.Run, a.label()+" is the first of", 1, 1, 2) {
			if f := a.draw(a.label()); f.kind != "" {
				a.recordCoverage(f, kind+", delayed by "+a.delayed.String())
				a.inject(f, near)
			}
			a.nextFault++
		}
		a.isDue = false
	})
	if a.outlivesSender { // the message is to arrive after its sender has been replaced
		return a.delayPacket(check.Draw(a.stage.Run, a.label()+" is outlived by", quickTimeout*4/5, 3*quickTimeout))
	}
	return a.dropOrDelay(a.label()+" delays its message by", a.longDelays)
}

// aimAt makes a packet the target of the next faults, and returns a worker near the packet's sender or receiver.
func (a *aimer) aimAt(p sim.Packet, kind string) place {
	a.link, a.method = p.Link, methodOf(kind)
	end := max(p.Link.From, p.Link.To) // the names of workers sort last, and then the names of managers
	return a.workerNear(sim.Observation{Node: end, Step: a.stage.World.Step()})
}

// methodOf returns the RPC method with which the name of a kind of message begins.
func methodOf(kind string) string {
	method, _, _ := strings.Cut(kind, " with ")
	return method
}

func isLedgerPacket(p sim.Packet) bool { return p.Link.From == topo.Ledger || p.Link.To == topo.Ledger }

// dropOrDelay loses or delays a packet. long has additional delays to draw from, which are so long that a worker may be
// considered lost.
func (a *aimer) dropOrDelay(label string, long []time.Duration) sim.Verdict {
	const lost = 0
	delay := check.Draw(a.stage.Run, label, append(
		[]time.Duration{quickTimeout * 4 / 5, lost, lost, quickTimeout * 9 / 5},
		long...)...)
	a.mayLoseWorker = a.mayLoseWorker || slices.Contains(long, delay)
	return a.delayPacket(delay)
}

// delayPacket delays a packet, or loses it if the delay is 0.
func (a *aimer) delayPacket(delay time.Duration) sim.Verdict {
	a.delayed = delay
	// The audit counts the delay as a fault: beginFault records its beginning, and returns the function that records
	// its end.
	a.stage.World.After(delay, "delivered", a.beginFault(""))
	if delay == 0 {
		return sim.DropPacket()
	}
	return sim.DeliverAfter(delay)
}

// hinderNewOrders returns a function. Once that is called, half of the orders of a kind that the run has not seen yet
// are lost or late, so the most unusual orders are hit most.
func (a *aimer) hinderNewOrders() (begin func()) {
	const maxHits = 8
	kinds, seen, hitsLeft := invariant.MessageKinds{}, map[string]bool{}, 0
	// Nothing overtakes the most urgent messages on their connection, so these must outlive their sender.
	restartsLeft := 0
	if a.stage.audit.Shape.Durable() {
		restartsLeft = check.Draw(a.stage.Run, "late orders that outlive their sender", 0, 0, 0, 5)
	}
	w := a.stage.World
	w.AddRule("new orders", func(p sim.Packet) sim.Verdict {
		from, to := p.Link.From, p.Link.To
		if !(topo.IsGate(from) && topo.IsManager(to) || topo.IsManager(from) && topo.IsWorker(to)) {
			kinds.Name(p.Body) // records the method of a request, for its response
			return sim.NextRule()
		}
		kind := kinds.Detailed(p.Body)
		isNew := !seen[kind]
		seen[kind] = true
		if !isNew || hitsLeft == 0 || a.stage.audit.Settling || !w.Chance(choice.Fault, "a fault hits "+kind, 1, 2) {
			return sim.NextRule()
		}
		hitsLeft--
		if restartsLeft > 0 && strings.HasPrefix(kinds.Name(p.Body), invariant.ResponseTo) {
			restartsLeft--
			near := a.aimAt(p, kind)
			w.After(0, "aim", func() { a.inject(aimedFault{kind: crashSender}, near) })
			return a.delayPacket(6 * quickTimeout)
		}
		return a.delayPacket(check.Draw(a.stage.Run, kind+" is delayed by", 0, 3*quickTimeout))
	})
	return func() {
		hitsLeft = maxHits
		if check.Draw(a.stage.Run, "usual orders count as new", false, false, false, true) {
			clear(seen)
		}
	}
}
