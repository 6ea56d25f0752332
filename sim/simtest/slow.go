package simtest

import (
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// slowRun is the real time after which a run is announced. Most take milliseconds.
const slowRun = 10 * time.Second

// announceSlow returns a scenario that prints a notice, once, while a run of it takes longer than limit. The World
// cannot tell tasks that poll each other for ever from a long test: each of their messages looks like progress.
func announceSlow(scenario explore.Scenario, limit time.Duration, out io.Writer) explore.Scenario {
	notice := sync.OnceFunc(func() {
		fmt.Fprintf(out, "simtest: a run of %s has not ended after %v. If its tasks poll each other for ever, it "+
			"fails when its virtual time reaches sim.Config.Limit (24h if that is 0), and then shows where each task "+
			"waits. Otherwise it is only slow.\n", scenario.Name, limit)
	})
	body := scenario.Body
	scenario.Body = func(chooser choice.Chooser, keep bool) explore.Outcome {
		defer time.AfterFunc(limit, notice).Stop()
		return body(chooser, keep)
	}
	return scenario
}
