package invariant

import (
	"cmp"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// noPushUnderReject checks the gate's pushes against its backpressure level at the moment of each decision. No periodic
// push starts under REJECT, and no windows are held back under any other level. The gate's level must soon follow the
// levels that the managers measure.
//
// Once the level has fallen, held windows are pushed within two push intervals of the new level, not counting time in
// which the gate was paused or its tasks were delayed. Windows that close while no level holds them are pushed within
// the same bound, whatever happens to other jobs' pushes.
//
// Durations and levels are checked only in a World, where canMeasure is true. Elsewhere, another thread may change the
// level between a decision and the fact that records it.
type noPushUnderReject struct {
	timing
	audit    *Audit
	interval time.Duration // the push interval at the backpressure level NONE
	jobs     orderedMap[string, pushState]
}

// maxInitialDelay is how late a job's task may already be when the gate lists its closed windows. A stopwatch deducts
// only the delays that the simulator adds after it has started, so it misses that delay.
const maxInitialDelay = 200 * time.Millisecond

// pushState is the state of one job's pushes at the gate.
type pushState struct {
	job     string
	gate    life // the node and incarnation of the gate process that owns the job
	level   backpressure.Level
	held    int       // windows that are held
	falling bool      // the level fell, and held windows must be pushed
	listed  bool      // windows have closed since the last push, and must be pushed
	since   stopwatch // since when the push is due, without injected delays
	// The last periodic push, and the gate's delays at the push before it. A delay may come between a decision and its
	// fact.
	last          stopwatch
	delayedBefore time.Duration
}

func newNoPushUnderReject(a *Audit) check.Invariant {
	return &noPushUnderReject{timing: a.timing(), audit: a, interval: a.Gate.PushInterval}
}

// Name implements check.Invariant.
func (c *noPushUnderReject) Name() string { return "no push under REJECT" }

// Observe implements check.Invariant.
func (c *noPushUnderReject) Observe(o check.Observation) error {
	switch f := o.Event.(type) {
	case fact.Accepted:
		c.of(f.Job).gate = life{o.Node, o.Incarnation}
	case fact.Restored:
		*c.of(f.Job) = pushState{job: f.Job, gate: life{o.Node, o.Incarnation}}
	case fact.Level:
		return c.change(f, o)
	case fact.PushHeld:
		p := c.of(f.Job)
		if p.level != backpressure.Reject && c.canMeasure() {
			return fmt.Errorf("job %s: windows are held at level %v, only REJECT holds any", f.Job, p.level)
		}
		p.held = max(p.held, f.Windows)
	case fact.WindowsEvicted:
		p := c.of(f.Job)
		p.held -= min(p.held, int(f.Count))
		p.listed, p.falling = false, p.falling && p.held > 0 // The gate will list the remaining windows again.
	case fact.PushListed:
		if p := c.of(f.Job); !p.listed && !p.falling {
			p.listed, p.since = true, c.startStopwatch(o.Node, o.At)
		}
	case fact.PushStarted:
		return c.push(f, o)
	case fact.State:
		if p := c.of(f.Job); f.To.Terminal() {
			p.listed, p.falling = false, false // the final flush included all windows
		}
	default:
		return errIgnored
	}
	return nil
}

func (c *noPushUnderReject) of(job string) *pushState {
	p := c.jobs.get(job)
	p.job = job
	return p
}

func (c *noPushUnderReject) change(f fact.Level, o check.Observation) error {
	p := c.of(f.Job)
	if f.From != p.level {
		return fmt.Errorf("job %s: the level went from %v to %v, but it was %v", f.Job, f.From, f.To, p.level)
	}
	p.level = f.To
	p.falling = f.To != backpressure.Reject && p.held > 0
	p.since = c.startStopwatch(o.Node, o.At)
	return nil
}

func (c *noPushUnderReject) push(f fact.PushStarted, o check.Observation) error {
	p := c.of(f.Job)
	if dc := c.audit.rejectingDatacenter(f.Job, o.At); f.Periodic && dc != "" {
		return fmt.Errorf("job %s: push %d started, and the manager of %s has been at REJECT for more than %v",
			f.Job, f.Number, dc, maxLevelDelay)
	}
	switch {
	case f.Periodic && p.level == backpressure.Reject && c.canMeasure():
		return fmt.Errorf("job %s: push %d started under REJECT", f.Job, f.Number)
	case f.Windows < p.held:
		return fmt.Errorf("job %s: push %d brings %d windows, %d were held",
			f.Job, f.Number, f.Windows, p.held)
	}
	err := cmp.Or(c.overdue(p, o.At), c.checkSpacing(p, f, o))
	p.held, p.falling, p.listed = 0, false, false
	return err
}

// checkSpacing requires that the interval of periodic pushes doubles at THROTTLE, and is five times as long at BATCH.
func (c *noPushUnderReject) checkSpacing(p *pushState, f fact.PushStarted, o check.Observation) error {
	if !f.Periodic || !c.canMeasure() || c.audit.TookRareBranch("gate/eager-pushes") {
		return nil
	}
	least := c.interval * map[backpressure.Level]time.Duration{backpressure.Throttle: 2, backpressure.Batch: 5}[p.level]
	last, delays := p.last.at, c.delayed(topo.Gate)-p.delayedBefore
	p.delayedBefore, p.last = p.last.delayed, c.startStopwatch(topo.Gate, o.At)
	if last > 0 && withClockDrift(o.At-last)+delays+c.interval/2 < least {
		return fmt.Errorf("job %s: push %d started %v after the last one, must wait for %v at level %v",
			f.Job, f.Number, o.At-last, least, p.level)
	}
	return nil
}

// overdue returns an error if windows of a job should have been pushed by now.
func (c *noPushUnderReject) overdue(p *pushState, at time.Duration) error {
	if !p.falling && (!p.listed || p.level == backpressure.Reject) || !c.canMeasure() {
		return nil
	}
	bound := withClockDrift(2 * p.level.Interval(c.interval))
	if !p.falling {
		bound += maxInitialDelay
	}
	if taken := c.netElapsed(p.since, topo.Gate, at); taken > bound {
		return fmt.Errorf(
			"job %s: %d windows that were held, and those that closed, are not out after %v at level %v, "+
				"must be after %v", p.job, p.held, taken, p.level, bound)
	}
	return nil
}

// Scan implements check.Scanner. It finds pushes that never start. It allows maxInitialDelay more, because the job's
// task may be delayed right now, and a delay is counted only once the task runs again.
func (c *noPushUnderReject) Scan() error {
	if !c.canMeasure() {
		return nil
	}
	for _, p := range c.jobs.order {
		if p.gate.node != "" && !c.isRunning(p.gate) {
			continue // the gate has ended, and its jobs with it
		}
		if err := c.overdue(p, c.now()-maxInitialDelay); err != nil {
			return err
		}
	}
	return nil
}

// End implements check.Invariant.
func (c *noPushUnderReject) End() error { return nil }
