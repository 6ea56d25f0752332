package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// An opening is a sequence of faults that has led to a real bug, and is too long to be drawn often. Like the seed
// corpus of a fuzzer, openings begin some runs, and random faults follow.
type opening struct {
	name  string
	moves []move
}

func (o opening) String() string { return o.name }

// move delays the next message of a method, or loses it if the delay is 0, and may inject a fault after it.
type move struct {
	method string
	delay  time.Duration
	fault  faultName
}

// drawOpening draws the moves with which a run begins. Three of four runs have none.
func (r *settlingRun) drawOpening() []move {
	// usual and late are delays. replyTo, followed by a method, is the name that MessageKinds gives to a reply.
	const usual, late, replyTo = time.Millisecond, quickTimeout * 4 / 5, "frame 2 of "
	if !check.Draw(r.stage.Run, "it has an opening", false, false, false, true) {
		return nil
	}
	return check.Draw(r.stage.Run, "the opening",
		opening{"an overloaded manager falls silent", []move{
			{protocol.MethodReport, usual, rejectAll}, {protocol.MethodReport, usual, ""},
			{protocol.MethodManagerRegister, 0, isolateManager},
		}},
		// In an adoption, the gate hands a running job to a manager that has restarted.
		opening{"the parts of an adoption are far apart", []move{
			{protocol.MethodReport, usual, managerRestart}, {replyTo + protocol.MethodAdopt, late, ""},
			{protocol.MethodAdopt, late, ""},
		}},
		opening{"decisions overtake an adoption", []move{
			{protocol.MethodDispatch, late, ""}, {replyTo + protocol.MethodDispatch, usual, managerRestart},
			{protocol.MethodAdopt, 0, loseMethod}, {protocol.MethodOpen, usual, userCancels},
		}},
		opening{"a worker does not find its new manager", []move{
			{protocol.MethodReport, 0, loseMethod}, {protocol.MethodAttemptEnded, 0, managerRestart},
			{protocol.MethodWorkerRegister, 0, loseMethod},
		}},
	).moves
}

// applyOpening applies the moves of an opening in order, and then starts injecting faults at random messages.
func (r *settlingRun) applyOpening(moves []move) {
	if len(moves) == 0 {
		r.aimAtMessages()
		return
	}
	kinds := invariant.MessageKinds{}
	r.stage.World.AddRule("opening", func(p sim.Packet) sim.Verdict {
		isOver := len(moves) == 0 || r.stage.audit.Settling
		if isOver || r.maxFaults == 0 || isLedgerPacket(p) || methodOf(kinds.Of(p.Body)) != moves[0].method {
			return sim.NextRule()
		}
		m, label, near := moves[0], "move "+oneBased(len(moves)), r.aimAt(p, moves[0].method)
		r.stage.World.After(2*m.delay, "aim", func() {
			if f := r.drawFault(label, []faultName{m.fault}); f.kind != "" {
				r.inject(f, near)
			}
		})
		moves = moves[1:]
		if len(moves) == 0 {
			r.stage.World.After(quickTimeout, "aim", r.aimAtMessages)
		}
		return r.delayPacket(m.delay)
	})
}
