package nodes

import "github.com/windtunnel/windtunnel/sim/choice"

// nextStep begins a step of the run: a window, or an action of the host.
//
// A chooser that follows the steps may become another one between them: so a failing run continues from one of its
// moments with everything later drawn anew (explore.Moments). The processes, which cannot ask it, get its new seed.
func (c *cluster) nextStep() {
	c.step++
	if c.follower == nil || c.step == 1 {
		return
	}
	c.follower.StepDone()
	schedule, _, ok := choice.ScheduleOf(c.follower)
	if !ok || schedule.Seed == c.Test.DelaySeed {
		return
	}
	c.Test.Delays, c.Test.DelaySeed, c.Test.Strategy = nil, schedule.Seed, c.Strategy(schedule.Seed)
	for _, n := range c.nodes {
		if n.process != nil && n.program.Guest == nil {
			c.fail(c.Test.RedrawDelays(n.process.command))
		}
	}
}
