package invariant

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/sim/check"
)

// The bounds of "Stopping the load" in the manual.
const (
	stopsWithin = 10 * time.Second
	// A pause takes effect a second after it is confirmed. The other 3 s allow for clock errors and for a late start of
	// the plan.
	pausesWithin = 4 * time.Second
)

// loadStops checks that the target stops receiving a job's requests soon after the user has interrupted or cancelled
// the job, or after an aborting threshold is crossed at the target. Neither a failing ledger nor a wrong wall clock
// extends the bounds.
type loadStops struct{ audit *Audit }

// Name implements check.Invariant.
func (c *loadStops) Name() string { return LoadStops }

// Observe implements check.Invariant.
func (c *loadStops) Observe(check.Observation) error { return nil }

// End implements check.Invariant.
func (c *loadStops) End() error {
	for _, x := range c.audit.exits {
		seen := c.audit.Truth.logOf(x.job)
		if x.StoppedAt > 0 && seen.last > x.StoppedAt+stopsWithin {
			return fmt.Errorf("job %s has sent load %v after its user stopped it, must stop within %v", x.job,
				seen.last-x.StoppedAt, stopsWithin)
		}
		if n := len(c.audit.Truth.logOf(x.NeverRuns).requests); n > 0 {
			return fmt.Errorf("job %s has sent %d requests, although it was cancelled while it waited", x.NeverRuns, n)
		}
		if x.PausedAt > 0 && seen.last > x.PausedAt+pausesWithin {
			return fmt.Errorf("job %s has sent load %v after its pause was confirmed, must stop within %v", x.job,
				seen.last-x.PausedAt, pausesWithin)
		}
		for _, t := range x.file.Thresholds {
			if !t.Aborts {
				continue
			}
			if crossed := seen.crossedAt(x.file, t, true); crossed > 0 && seen.last > crossed+stopsWithin {
				return fmt.Errorf("job %s has sent load %v after %q was crossed at the target, must stop within %v",
					x.job, seen.last-crossed, t, stopsWithin)
			}
		}
	}
	return nil
}
