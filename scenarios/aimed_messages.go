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
// as a heartbeat.
func (a *aimer) aimAtMessages() {
	kinds, seen := invariant.MessageKinds{}, map[string]bool{}
	oneIn := check.Draw(a.Run, "kinds of messages for each fault", uint32(16), 8, 5)
	a.isDue = false
	a.World.AddRule("aimed fault", func(p sim.Packet) sim.Verdict {
		if a.number >= a.total || p.Link.From == topo.Ledger || p.Link.To == topo.Ledger {
			return sim.NextRule()
		}
		kind := kinds.Of(p.Body)
		if a.isDue || seen[kind] {
			return sim.NextRule()
		}
		seen[kind] = true
		if !a.World.Chance(choice.Fault, a.label()+" comes at "+kind, 1, oneIn) {
			return sim.NextRule()
		}
		clear(seen)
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
		if f := a.draw(a.label()); f.kind != "" {
			a.inject(f, near)
		}
		a.number, a.isDue = a.number+1, false
	})
	if delay == lost {
		return sim.DropPacket()
	}
	return sim.DeliverAfter(delay)
}
