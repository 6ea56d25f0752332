package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

const severalGatesFamily = "several gates"

// severalGates returns the scenarios of gates that share a ledger.
//
// In a Scenario, InWorld means that it runs only in the simulator, Usual turns off rare branches, Line describes it,
// and Sometimes lists the coverage states that some run must reach. The invariant Once requires that no entry of
// statistics is applied twice.
func severalGates() []*Scenario {
	return []*Scenario{
		gatesPause(), gatesCrashInTakeover(), gatesOneSubmission(),
		gatesJobRegistry(), gateAndManagerDie(),
	}
}

// shortLease configures a lease of 2 s, so that another gate takes over soon. It also keeps ended jobs for long enough
// that a client which was cut off still gets its result.
func shortLease(c *gate.Config) {
	longRetention(c)
	c.Lease = 2 * time.Second
}

// threeGates is a cluster with three gates.
func threeGates(datacenters int) Shape {
	return Shape{
		Gates: 3, Datacenters: datacenters, Workers: 2, Clients: 1, Cores: 2,
		Gate: shortLease, Worker: longWorkerRetention,
	}
}

// gatesCrashInTakeover crashes gates one after another, each as soon as it begins to lead.
func gatesCrashInTakeover() *Scenario {
	return &Scenario{
		ID: "gates-crash-in-takeover", Family: severalGatesFamily, InWorld: true,
		Line: "a gate crashes while it takes over from one that has crashed, before it has stored anything: " +
			"the next one continues the job, and every request counts once",
		Shape:        threeGates(2),
		needsDetails: fineWindows, // most runs save time with longer windows; these must not
		Invariants:   []string{invariant.SingleOwner, invariant.Conservation, invariant.Once, invariant.ClientOrder},
		Sometimes: []string{
			"a job was COMPLETED", "a restarted gate continued a job", "a gate was replaced during its takeover",
		},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				session := s.mustSubmit(env, c, s.oneSiteJob("j", 30, 12*time.Second))
				s.sleep(env, check.Draw(s.Run, "the first gate crashes after", time.Second, 0, 3*time.Second))
				for n := range check.Draw(s.Run, "gates that crash", 2, 3, 4) {
					if n > 0 {
						s.awaitTakeover(env)
						s.sleep(env, check.Draw(s.Run, "takeover "+oneBased(n-1)+" lasts", 0, time.Millisecond,
							2*time.Millisecond, 5*time.Millisecond, 20*time.Millisecond, 300*time.Millisecond))
					}
					gate := s.World.Node(s.audit.Leader().Node)
					gate.Crash()
					env.Go("restart", func() {
						s.sleep(env, 5*time.Second)
						gate.Restart()
					})
				}
				s.awaitCompleted(env, session)
				s.waitForJobCleanup(env)
			})
		},
	}
}

// awaitTakeover waits until another gate begins to lead.
func (s *Stage) awaitTakeover(env core.Env) {
	for before := s.audit.Leader(); s.audit.Leader() == before && env.Context().Err() == nil; {
		s.sleep(env, time.Millisecond)
	}
}

func gatesPause() *Scenario {
	return &Scenario{
		ID: "gates-pause", Family: severalGatesFamily, InWorld: true,
		Line: "gates pause for longer than their lease, and continue without knowing it, while their clocks drift: " +
			"what they still say has no effect",
		Shape:      threeGates(1),
		Faults:     []sim.FaultKind{sim.FaultPause, sim.FaultSteadyDrift, sim.FaultSlowCPU},
		FaultsFrom: 500 * time.Millisecond, FaultsUntil: 14 * time.Second,
		Aim:          onlyGates(4),
		needsDetails: fineWindows,
		Invariants: []string{
			invariant.SingleOwner, invariant.Conservation, invariant.Once, invariant.ClientOrder,
			invariant.JobRegistry,
		},
		Sometimes: []string{"a job was COMPLETED", "a restarted gate continued a job"},
		Body: allComplete(func(s *Stage) []protocol.JobSpec {
			return []protocol.JobSpec{s.oneCoreJob("j", 30, 12*time.Second)}
		}),
	}
}

// onlyGates aims faults at the three gates only.
func onlyGates(intensity int) func(f *sim.Faults) {
	return func(f *sim.Faults) {
		targetNodes(f, topo.GateNumber(0), topo.GateNumber(1), topo.GateNumber(2))
		f.Intensity = intensity
	}
}

// gateAndManagerDie needs two failovers, one after the other, within the 15 s for which workers run without a manager.
func gateAndManagerDie() *Scenario {
	shape := threeGates(1)
	shape.Standbys = 1
	shape.Gate = func(c *gate.Config) {
		longRetention(c)
		c.Lease = 6 * time.Second
	}
	return &Scenario{
		ID: "gate-and-manager-die", Family: severalGatesFamily, InWorld: true, Usual: true, Shape: shape,
		Line:       "the leading gate and manager die together: their standbys take over before any load stops",
		Invariants: []string{invariant.SingleOwner, invariant.NoDoubleBooking, invariant.Conservation},
		Sometimes:  []string{"a job was COMPLETED", "a manager took over"},
		Body: func(s *Stage) {
			manager := ""
			s.watch(func(o sim.Observation) {
				if f, is := o.Event.(fact.Leads); is && f.Term > 0 {
					manager = o.Node
				}
			})
			s.Client(0, func(env core.Env, c *client.Client) {
				const down = 20 * time.Second
				session := s.mustSubmit(env, c, s.job("j", 4, down))
				s.awaitLoad(env, c, session.Job())
				s.sleep(env, time.Second+time.Duration(env.Rand().Int64N(int64(2*time.Second))))
				s.runFaults(env, func() { s.crashFor(env, s.audit.Leader().Node, down) },
					func() { s.crashFor(env, manager, down) })
				if result, ok := s.await(env, session, maxJobWait); ok && len(result.Lost) > 0 {
					s.Run.Unreachable("load has stopped during two failovers", "%s", result.Lost[0].Why)
				}
			})
		},
	}
}
