package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// wrongClock is a node whose wall clock is off from its boot on, or jumps.
type wrongClock struct {
	node    string
	by      time.Duration
	jumpsAt time.Duration // when the clock jumps; 0 if it is wrong from the start
}

// drawClocks draws up to three wrong clocks, of any role.
func (u *userRun) drawClocks() {
	const day = 24 * time.Hour
	nodes := []string{topo.Worker(0, 0), topo.Gate, topo.Manager(0), topo.Worker(0, 1), topo.Client(0)}
	for n := range check.Draw(u.Run, "wrong clocks", 0, 1, 1, 2, 3) {
		label := "wrong clock " + number(n)
		u.clocks = append(u.clocks, wrongClock{
			node: check.Draw(u.Run, label+" is that of", nodes...),
			by: check.Draw(u.Run, label+" is ahead by", 8*time.Second, -8*time.Second, 400*time.Millisecond,
				10*time.Minute, -10*time.Minute, 100*day, -100*day),
			jumpsAt: check.Draw(u.Run, label+" jumps after", 0, 0, 520*time.Millisecond, 5*time.Second),
		})
	}
}

// skewClocks applies the wrong clocks, and tells the checks which workers the result must name.
func (u *userRun) skewClocks() {
	u.expected.Ahead, u.expected.Jumps = map[string]time.Duration{}, map[string]bool{}
	for _, c := range u.clocks {
		node := u.World.Node(c.node)
		if c.jumpsAt == 0 {
			u.expected.Ahead[c.node] += c.by
			node.JumpWall(c.by)
			continue
		}
		u.expected.Jumps[c.node] = true
		u.World.After(c.jumpsAt, "the clock of "+c.node+" jumps", func() { node.JumpWall(c.by) })
	}
}

// disturbLoad runs the faults and the user's stop, once the load has begun.
func (u *userRun) disturbLoad(env core.Env) {
	for u.audit.Released() == 0 && !u.audit.Ended(u.job) {
		u.sleep(env, 100*time.Millisecond)
	}
	var all []func()
	for _, fault := range append(u.faults, u.stop) {
		if fault != nil {
			all = append(all, func() { fault(env) })
		}
	}
	if len(all) > 0 {
		u.disturb(env, all...)
	}
}

// cutOffWorker separates the first worker from its manager, for less time than it takes to lose it.
func (u *userRun) cutOffWorker(env core.Env) {
	u.expected.Holes = true
	u.sleep(env, check.Draw(u.Run, "the worker is cut off after", 4*time.Second, 0, 2*time.Second))
	u.World.Partition([]string{topo.Worker(0, 0)}, []string{topo.Manager(0)})
	u.sleep(env, 8*time.Second)
	u.World.Heal()
}

// ledgerOutage returns a fault that has the gate's disk hang, or fills it, for one of some durations.
func (u *userRun) ledgerOutage(durations ...time.Duration) func(core.Env) {
	return func(env core.Env) {
		lasts := check.Draw(u.Run, "the ledger fails for", durations...)
		u.expected.LedgerFails, u.expected.MayLose = true, lasts > 25*time.Second && u.file.Duration > lasts/2
		u.sleep(env, check.Draw(u.Run, "the ledger fails after", 3*time.Second, 0, time.Second))
		u.failLedger(env, lasts)
	}
}

// restartGate crashes the gate, which may restart with a different wall clock, as after a failover to a standby.
func (u *userRun) restartGate(env core.Env) {
	const second = time.Second
	u.sleep(env, check.Draw(u.Run, "the gate crashes after", 6*second, second))
	jump := check.Draw(u.Run, "the next gate is ahead by", 0, 8*second, -8*second, 30*second, -10*time.Minute,
		10*time.Minute)
	u.World.Node(topo.Gate).JumpWall(jump)
	down := check.Draw(u.Run, "the gate is down for", second, 8*second)
	u.expected.Jumps[topo.Gate] = true
	// In a longer outage, workers merge windows, so the time series may be incomplete.
	u.expected.WholeSeries = !u.expected.MayLose && down+5*second < 64*u.file.Window
	if jump > 0 && down == second && check.Draw(u.Run, "a manager restarts with the gate", false, true) {
		u.disturb(env, func() { u.crashFor(env, topo.Gate, down) }, func() { u.crashFor(env, topo.Manager(0), down) })
		return
	}
	u.crashFor(env, topo.Gate, down)
}

func (u *userRun) crashWorker(env core.Env) {
	u.expected.MayLose = true
	u.sleep(env, check.Draw(u.Run, "the worker crashes after", 6*time.Second, time.Second))
	u.crashFor(env, topo.Worker(0, 0), time.Second)
}

// enlarge gives the job a large data file, which has to cross a narrow link to its first worker.
func (u *userRun) enlarge(spec *protocol.JobSpec) {
	u.isLarge = true
	spec.Workflows = generate.WithLargeData(u.Run, spec.Workflows[0])[:1]
	link := sim.LinkConfig{Latency: sim.UniformLatency(time.Millisecond, 2*time.Millisecond), Bandwidth: megabit}
	if err := u.World.SetLink(topo.Manager(0), topo.Worker(0, 0), link); err != nil {
		u.Run.Fatalf("%v", err)
	}
}
