package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

const followFamily = "status and replay"

// reconnectingClients returns the scenarios in which clients lose their connections, crash, or begin to follow a job
// late. In a Scenario, Line is a one-line description, Aim narrows the targets of faults, and Sometimes lists the
// coverage states that some run must reach.
func reconnectingClients() []*Scenario {
	return []*Scenario{brokenConnections(), clientDies(), clientResumes()}
}

// brokenConnections breaks the connections of clients. The gate's replay log is short, so a client that was away for
// long receives a gap.
func brokenConnections() *Scenario {
	return &Scenario{
		ID: "broken-connections", Family: followFamily,
		Line: "connections to clients break and lose their last messages: " +
			"each client resumes after the last push that it received",
		Shape: Shape{
			Datacenters: 2, Workers: 1, Clients: 2, Cores: 4,
			Gate: func(c *gate.Config) {
				c.PushInterval, c.PushTimeout, c.ReplayLog = 50*time.Millisecond, 500*time.Millisecond, 16
			},
			Client: func(c *client.Config) { c.Silence, c.CallTimeout = time.Second, time.Second },
		},
		Faults: []sim.FaultKind{
			sim.FaultCut, sim.FaultHalfOpen, sim.FaultReset, sim.FaultHold, sim.FaultSlowLink,
			sim.FaultPartitionPartial,
		},
		FaultsFrom: time.Second, FaultsUntil: 9 * time.Second,
		Aim: func(f *sim.Faults) { targetNodes(f, topo.Client(0), topo.Client(1)) },
		Invariants: []string{
			invariant.ClientOrder, invariant.PushLog, invariant.Conservation, invariant.TerminalState,
		},
		Sometimes: []string{"a push came twice", "a gap was announced", "a job was COMPLETED"},
		Body: func(s *Stage) {
			for i := range s.Shape.Clients {
				s.Client(i, func(env core.Env, c *client.Client) {
					spec := s.oneSiteJob("j", 30, 6*time.Second) // both clients follow one job
					spec.Windows = smallWindows()
					session, err := s.submit(env, c, spec)
					if err != nil {
						return
					}
					s.subscribe(session, "gaps", client.Callbacks{Gap: func(protocol.Gap) {
						s.Run.Reached("a gap was announced")
					}})
					s.await(env, session, maxJobWait)
					s.waitForJobCleanup(env)
				})
			}
		},
	}
}

// clientDies has clients crash and lose all their state. The next client needs only the job's idempotency key.
func clientDies() *Scenario {
	return &Scenario{
		ID: "client-dies", Family: followFamily,
		Line: "a client crashes while its job runs: " +
			"another one takes the job over by submitting it under the same key",
		Shape:  Shape{Datacenters: 2, Workers: 1, Clients: 3, Cores: 4},
		Faults: []sim.FaultKind{sim.FaultCrash, sim.FaultCrashForGood, sim.FaultSlowLink},
		// All clients but the last may crash while the job runs.
		FaultsFrom: 300 * time.Millisecond, FaultsUntil: 5 * time.Second,
		Aim: func(f *sim.Faults) { targetNodes(f, topo.Client(0), topo.Client(1)) },
		Invariants: []string{
			invariant.OneKeyOneJob, invariant.ClientOrder, invariant.Conservation, invariant.NoResidue,
		},
		Sometimes: []string{"a key was known", "a job was taken over", "a job was COMPLETED"},
		Body: func(s *Stage) {
			submitted := false
			for i := range s.Shape.Clients {
				s.Client(i, func(env core.Env, c *client.Client) {
					s.sleep(env, time.Duration(i)*700*time.Millisecond)
					session, err := s.submit(env, c, s.job("j", 30, 3*time.Second))
					if err != nil {
						return
					}
					if i > 0 && submitted {
						s.Run.Reached("a job was taken over")
					}
					submitted = true
					s.await(env, session, maxJobWait)
					s.waitForJobCleanup(env)
				})
			}
		},
	}
}

// clientResumes has a second client follow the job of the first client, starting after an arbitrary push number.
func clientResumes() *Scenario {
	return &Scenario{
		ID: "client-resumes", Family: "status and replay",
		Line: "a second client starts to follow a running job after a given push: " +
			"it receives the later pushes and no earlier ones",
		Shape: Shape{
			Datacenters: 1, Workers: 2, Clients: 2, Cores: 2,
			Gate: func(c *gate.Config) { c.PushInterval = 50 * time.Millisecond },
		},
		Faults:     []sim.FaultKind{sim.FaultSlowLink, sim.FaultHold},
		FaultsFrom: 600 * time.Millisecond, FaultsUntil: 4 * time.Second,
		Aim:        func(f *sim.Faults) { targetNodes(f, topo.Client(0), topo.Client(1)) },
		Invariants: []string{invariant.ClientOrder, invariant.Liveness, invariant.TerminalState},
		Sometimes:  []string{"a session began in the middle", "a job was COMPLETED"},
		Body: func(s *Stage) {
			var first *client.Session
			s.Client(0, func(env core.Env, c *client.Client) {
				spec := s.oneSiteJob("j", 30, 4*time.Second)
				spec.Windows = smallWindows()
				session := s.mustSubmit(env, c, spec)
				first = session
				s.await(env, session, maxJobWait)
				s.waitForJobCleanup(env)
			})
			s.Client(1, func(env core.Env, c *client.Client) {
				s.sleep(env, check.Draw(s.Run, "attaches after", time.Second, 2*time.Second,
					3500*time.Millisecond))
				if first == nil {
					return // the first client's submission is delayed
				}
				has := first.Books().Pushes // the number of pushes that the first client has received
				session := s.attach(c, first.Job(), check.Draw(s.Run, "from", has, has/2, 0))
				s.awaitAny(env, session)
				s.waitForJobCleanup(env)
			})
		},
	}
}
