package scenarios

import (
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// aimAtMessages has the aimer's faults come while a message is in transit, and loses or delays that message. Only the
// first message of each kind since the last fault is a candidate. So a rare kind, such as an adoption, is hit as often
// as a heartbeat. A kind that only a fault has brought about is hit more often, because it belongs to the recovery.
func (a *aimer) aimAtMessages() {
	kinds, seenBy := invariant.MessageKinds{}, map[string]int{} // the latest fault that has seen each, from 1
	oneIn := check.Draw(a.Run, "kinds of messages for each fault", uint32(24), 16, 8)
	a.isDue = false
	a.World.AddRule("aimed fault", func(p sim.Packet) sim.Verdict {
		if a.number >= a.total || p.Link.From == topo.Ledger || p.Link.To == topo.Ledger {
			return sim.NextRule()
		}
		kind := kinds.Of(p.Body)
		if a.isDue || seenBy[kind] > a.number {
			return sim.NextRule()
		}
		outOf := oneIn
		if a.number > 0 && seenBy[kind] == 0 {
			outOf = 3
		}
		seenBy[kind] = a.number + 1
		if !a.World.Chance(choice.Fault, a.label()+" comes at "+kind, 1, outOf) {
			return sim.NextRule()
		}
		return a.hit(p)
	})
}

// hit injects the next fault near a packet, and decides what becomes of that packet.
func (a *aimer) hit(p sim.Packet) sim.Verdict {
	const lost = 0
	delay := check.Draw(a.Run, a.label()+" delays its message by", quickTimeout*4/5, lost, lost, quickTimeout*9/5)
	end := max(p.Link.From, p.Link.To) // the names of workers sort last, and then the names of managers
	near := a.workerNear(sim.Observation{Node: end, Step: a.World.Step()})
	a.isDue = true
	a.World.After(delay, "delivered", a.begin(aimedFault{}, ""))
	a.World.After(0, "aim", func() {
		for range check.Draw(a.Run, a.label()+" is the first of", 1, 1, 2) {
			if f := a.draw(a.label()); f.kind != "" {
				a.inject(f, near)
			}
			a.number++
		}
		a.isDue = false
	})
	if delay == lost {
		return sim.DropPacket()
	}
	return sim.DeliverAfter(delay)
}
