package sim

import (
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// drawFinerSteps decides whether a run with Config.DataRaces has finer steps: tasks then also switch after Env.Go, in
// the operations of a core.Mailbox, and before the locks of package rpc. Finer steps make a run longer, and most races
// do not need them.
func (w *World) drawFinerSteps() {
	// Config.Rare holds the name of the scenario. With it in the name of the random stream, scenarios with the same
	// seed draw independently.
	s := w.stream(choice.Config, strings.TrimSpace("finer steps "+w.config.Rare))
	answer := w.choose(s, 2, nil)
	w.hasFinerSteps = answer == 1
	if w.Keeping() { // The run keeps its trace, which needs the description.
		w.describeChoice(s, answer, w.now, w.lane.Name(), "tasks also switch at Go, in mailboxes and in rpc")
	}
}

// maybeYield lets other tasks run, in a run with finer steps. It does nothing if it is called from outside the node's
// tasks or from an observer, because these callers cannot wait.
func (e *env) maybeYield() {
	if detector.Built { // a build with -race: the detector must ignore the simulator's own accesses
		defer detector.Hide().Restore()
	}
	w := e.world
	if t := w.current; w.hasFinerSteps && t != nil && t.env == e && w.callbackDepth == 0 {
		e.callingTask().yield()
		// Count this step as an access to the whole node: the World cannot tell which lock is next.
		w.touch(w.resourceBit(&e.resource))
	}
}

// LeafLocks tells package core how to take its internal locks. point lets other tasks run first; it is nil in a run
// without finer steps. isAlone says that the locks need not be taken: no other goroutine may use them, and no race
// detector needs their order.
func (s *signal) LeafLocks() (point func(), isAlone bool) {
	w := s.env.world
	if w.hasFinerSteps {
		point = s.env.maybeYield
	}
	return point, !detector.Built && !w.config.AllowNative
}
