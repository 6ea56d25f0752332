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

// FinerPoint returns the function that package core calls to let other tasks run before it takes an internal lock. It
// returns nil in a run without finer steps.
func (s *signal) FinerPoint() func() {
	if !s.env.world.hasFinerSteps {
		return nil
	}
	return s.env.maybeYield
}
