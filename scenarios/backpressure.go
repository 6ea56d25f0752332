package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// backpressureLevels returns the scenarios in which backpressure levels rise and fall while a push or a report waits. A
// scenario's field needsDetails names the costly details that its runs must not leave out, such as short windows
// (fineWindows).
func backpressureLevels() []*Scenario {
	return []*Scenario{staleLevel(), withheldProgress(), slowMerger()}
}

// staleLevel finds the known bugs F4-* (see testdata/mutants). The pressure on each manager, which is how full its
// buffers are, is drawn as a sequence of phases. Each phase lasts until the manager has read the pressure a number of
// times. A manager reads it with every report and heartbeat, so levels change at any moment of a push's wait.
func staleLevel() *Scenario {
	return &Scenario{
		ID: "stale-level", Family: "backpressure",
		Line: "the backpressure level rises to REJECT at any moment while a push waits: " +
			"no periodic push starts until the level falls",
		Shape: Shape{
			Datacenters: 2, Workers: 2, Clients: 1, Cores: 4,
			Manager: func(s *Stage, dc int, c *manager.Config) {
				c.Heartbeat = 200 * time.Millisecond
				c.ExtraFill = s.audit.RecordFill(dc, s.pressure("pressure on "+topo.Manager(dc), 16))
			},
		},
		needsDetails: fineWindows,
		Invariants:   []string{invariant.NoPushUnderReject, invariant.Conservation, invariant.Capacity},
		Sometimes: []string{
			"the level rose to REJECT", "the level fell from REJECT", "held windows were pushed after REJECT",
		},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				specs := []protocol.JobSpec{s.job("j-1", 40, 4*time.Second), s.job("j-2", 20, 5*time.Second)}
				s.runTogether(env, c, specs)
				s.waitForJobCleanup(env)
			})
		},
	}
}

// withheldProgress keeps a manager at the backpressure level REJECT, so that the reports that show progress are
// withheld from the gate for longer than the gate's timeout for stuck workflows.
func withheldProgress() *Scenario {
	return &Scenario{
		ID: "withheld-progress", Family: "backpressure",
		Line: "the level REJECT holds back all progress reports for longer than a workflow's stuck timeout: " +
			"the workflow is not given up as stuck",
		Shape: Shape{
			Datacenters: 2, Workers: 1, Clients: 1, Cores: 2,
			Manager: func(s *Stage, dc int, c *manager.Config) {
				c.Heartbeat = 200 * time.Millisecond
				readings := check.Draw(s.Run, "readings of "+topo.Manager(dc), 0, 25, 60, 1000)
				c.ExtraFill = s.audit.RecordFill(dc, func() float64 {
					readings--
					if readings < 0 {
						return 0
					}
					return 1
				})
			},
		},
		needsDetails: fullPace, // short windows, the full rate of requests, and fast heartbeats
		Invariants:   []string{invariant.Liveness, invariant.NoPushUnderReject, invariant.Conservation},
		Sometimes:    []string{"the level rose to REJECT", "a job was COMPLETED"},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				spec := s.job("j", 20, fullOrReduced(s, 8*time.Second, 5*time.Second))
				spec.Stuck = time.Second
				s.mustComplete(env, c, []protocol.JobSpec{spec})
				s.waitForJobCleanup(env)
			})
		},
	}
}

// phase is a fill level, from 0 to 1, and the number of readings that return it.
type phase struct {
	fill     float64
	readings int
}

// pressure returns a function that reads the fill of drawn phases, one after another, and 0 after the last.
func (s *Stage) pressure(label string, phases int) func() float64 {
	plan := make([]phase, phases)
	for i := range plan {
		plan[i] = check.Draw(s.Run, label+" "+oneBased(i),
			phase{0, 10}, phase{1, 1}, phase{0, 3}, phase{1, 4},
			phase{0.75, 8}, phase{1, 12}, phase{0.9, 8}, phase{1, 30},
			phase{0.95, 40}, phase{0.85, 8}, phase{0.7, 8}, phase{0.6, 8}) // near the thresholds of the levels
	}
	return func() float64 {
		for len(plan) > 0 && plan[0].readings == 0 {
			plan = plan[1:]
		}
		if len(plan) == 0 {
			return 0
		}
		plan[0].readings--
		return plan[0].fill
	}
}

// controlPlane returns a function that aims every fault at the gate and the managers.
func controlPlane(datacenters int) func(f *sim.Faults) {
	nodes := []string{topo.Gate}
	for dc := range datacenters {
		nodes = append(nodes, topo.Manager(dc))
	}
	return func(f *sim.Faults) { targetNodes(f, nodes...) }
}

// targetNodes aims every fault at the given nodes and the links that end there.
func targetNodes(f *sim.Faults, nodes ...string) {
	for _, kind := range f.Kinds {
		f.Nodes[kind] = nodes
	}
}

// slowMerger sends windows faster than a slow gate merges them.
func slowMerger() *Scenario {
	return &Scenario{
		ID: "slow-merger", Family: "load shedding",
		Line: "entries arrive faster than the gate merges them: " +
			"buffers stay within their bounds, cancels and results get through, and all load is accounted for",
		Shape: Shape{
			Datacenters: 2, Workers: 4, Clients: 2, Cores: 4,
			Gate:    func(c *gate.Config) { c.JobQueue = 16 },
			Manager: func(_ *Stage, _ int, c *manager.Config) { c.RelayBuffer, c.RelayMost = 256, 16 },
			Worker:  shortResend,
		},
		Faults:     []sim.FaultKind{sim.FaultSlowCPU, sim.FaultNarrowLink, sim.FaultPause},
		FaultsFrom: 600 * time.Millisecond, FaultsUntil: 5 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, topo.Gate)
			f.Intensity = 2
		},
		Invariants: []string{
			invariant.Capacity, invariant.Conservation, invariant.OneOutcome, invariant.NoPushUnderReject,
			invariant.Liveness,
		},
		Sometimes: []string{
			"a full queue refused", "the level rose to REJECT", "a cancel was accepted",
			"a job was CANCELLED", "a job was COMPLETED",
		},
		Body: func(s *Stage) {
			s.slowDownCPU(topo.Gate)
			if check.Draw(s.Run, "orders are lost or late", false, true) {
				s.World.After(time.Second, "orders", (&aimer{stage: s}).hinderNewOrders())
			}
			for i := range s.Shape.Clients {
				s.Client(i, func(env core.Env, c *client.Client) {
					first := s.inSmallWindows("j-"+oneBased(i)+"-1", 3*time.Second)
					first.Workflows[0].Cores = 4
					if i > 0 {
						s.cancelAfter(env, c, first, 2*time.Second)
					} else {
						second := first
						second.Name = "j-" + oneBased(i) + "-2"
						s.runTogether(env, c, []protocol.JobSpec{first, second})
					}
					s.waitForJobCleanup(env)
				})
			}
		},
	}
}
