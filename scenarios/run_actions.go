package scenarios

import (
	"context"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
)

// act performs a planned action of the simulated user while `windtunnel run` runs: a command in another terminal, or
// Ctrl-C.
func (u *userRun) act(env core.Env, a plannedAction) {
	a.at = u.stage.World.Now()
	u.acted = append(u.acted, a)
	switch a.what {
	case setsRate:
		rate := load.PerSecond(uint64(a.factor * float64(u.plan.file.Rate)))
		u.change(env, protocol.Change{Workflow: "wf", Rate: rate})
	case pausesBriefly:
		u.change(env, protocol.Change{Action: load.Pause})
		u.stage.sleep(env, a.lasts)
		u.change(env, protocol.Change{Action: load.Resume})
	case pausesForGood:
		if u.change(env, protocol.Change{Action: load.Pause}) {
			u.recordStop(invariant.Stop{Job: u.job, At: u.stage.World.Now(), IsPause: true})
			u.stage.Run.Reached("a job stayed paused")
		}
	case interrupts:
		u.recordStop(invariant.Stop{Job: u.job, At: a.at})
		u.interrupt()
	case cancels:
		u.cancel(env, u.client, u.job)
	case cancelsOtherJob:
		if u.otherJob != "" {
			u.stage.Host.Workload(topo.Client(1), "cancel", func(env core.Env) {
				u.cancel(env, u.otherClient, u.otherJob)
			})
		}
	case aborts, noAction:
	}
}

// recordStop records that the user has stopped or paused a job's load, and updates what the invariants expect.
func (u *userRun) recordStop(s invariant.Stop) {
	u.history.stops = append(u.history.stops, s)
	u.updateExpected()
}

// during runs call, and appends to periods the period in which the call may have effects. The parameter after says how
// long these effects may last beyond the call's response.
func (u *userRun) during(periods *[]invariant.Period, after time.Duration, call func()) {
	i := len(*periods)
	*periods = append(*periods, invariant.Period{From: u.stage.World.Now(), Until: u.stage.World.Now() + time.Hour})
	u.updateExpected()
	call()
	(*periods)[i].Until = u.stage.World.Now() + after
	u.updateExpected()
}

// change does what `windtunnel set` does. The reference model checks the gate's response.
func (u *userRun) change(env core.Env, c protocol.Change) (isConfirmed bool) {
	c.Job = u.job
	u.during(&u.history.changes, 2*time.Second, func() {
		_, err := u.stage.audit.Model.Change(env.Context(), u.client, c)
		isConfirmed = err == nil
	})
	return isConfirmed
}

// cancel does what `windtunnel cancel` does. The user repeats it only if it fails during an outage of the network.
func (u *userRun) cancel(env core.Env, c *client.Client, job string) {
	u.recordStop(invariant.Stop{Job: job, At: u.stage.World.Now()})
	for !u.stage.audit.Ended(job) {
		began := u.stage.World.Now()
		ctx, stop := env.WithTimeout(env.Context(), 5*time.Second)
		_, err := auditedGate{u, c}.CancelWith(ctx,
			protocol.Cancel{Job: job, Reason: "by the script", Cause: protocol.CancelByUser})
		stop()
		u.stage.sleep(env, time.Second)
		if err == nil || !overlaps(u.expected.Blocked, began, u.stage.World.Now()) {
			return
		}
	}
}

// auditedGate is a client that reports its cancellations to the invariants.
type auditedGate struct {
	run *userRun
	*client.Client
}

// CancelWith implements follow.Gate.
func (g auditedGate) CancelWith(ctx context.Context, in protocol.Cancel) (answer protocol.Cancelling, err error) {
	u := g.run
	u.during(&u.history.cancels, u.stage.audit.Gate.CancelWait, func() {
		answer, err = u.stage.audit.Cancelled(in.Job, func() (protocol.Cancelling, error) {
			return u.stage.audit.Model.CancelWith(ctx, g.Client, in)
		})
	})
	return answer, err //nolint:wrapcheck // as the client returns it
}
