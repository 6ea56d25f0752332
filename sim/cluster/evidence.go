package cluster

import (
	"fmt"
	"os"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// replaysModel2 says that the run replays a failure from version 1 or 2 of the simulated machine, whose checks did not
// require successful operations. It is read once, because reading the environment in a test would renumber the points
// of its schedule.
var replaysModel2 = os.Getenv(control.SecondModelVariable) != ""

// requireResponse handles a history in which no operation has returned, and which therefore passes the check against
// any model. Faults or the seed can cause that, so the run counts as undecided. But if the baseline run ends without a
// single history that has a response, the mistake is in the test, and the test fails.
func (c *Cluster) requireResponse(name string, h *check.History) {
	c.t.Helper()
	if replaysModel2 {
		return
	}
	operations := h.Operations()
	if slices.ContainsFunc(operations, func(op trace.Operation) bool { return op.Ending == trace.Returned }) {
		c.checkedHistory.Store(true)
		return
	}
	cause := "the history is empty"
	if len(operations) > 0 {
		cause = fmt.Sprintf("none of the %d operations has returned", len(operations))
	}
	c.countUndecided(name, cause)
	if c.askHost(control.Request{Action: control.IsBaseline}).Absent { // not the baseline run
		return
	}
	c.t.Cleanup(func() {
		if !c.checkedHistory.Load() && !c.t.Failed() {
			c.failInvariant(name+": nothing was checked", cause+", although the run has no injected faults\n"+
				"record each request with History.Call, call Return when it succeeds, and make sure that some do")
		}
	})
}
