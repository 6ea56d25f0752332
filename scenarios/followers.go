package scenarios

import (
	"context"
	"errors"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// followers returns the scenarios in which a job is followed by other clients than its submitter, or by none.
func followers() []*Scenario {
	return []*Scenario{joinsInTheMiddle(), twoPlaces(), submitsAndLeaves()}
}

// waitForJobID waits for the id of a job that another client submits. It returns "" if there is none in time.
func (s *Stage) waitForJobID(env core.Env) string {
	for env.Now() < core.Instant(longEnough) {
		if id := s.sharedJob.Load(); id != nil {
			return *id
		}
		s.sleep(env, 50*time.Millisecond)
	}
	return ""
}

// shareJobID lets waitForJobID return an id.
func (s *Stage) shareJobID(id string) { s.sharedJob.Store(&id) }

// submitForFollowers submits a job that other clients can find with waitForJobID, and waits for its end.
func (s *Stage) submitForFollowers(spec protocol.JobSpec) {
	s.Client(0, func(env core.Env, c *client.Client) {
		session := s.mustSubmit(env, c, spec)
		s.shareJobID(session.Job())
		s.await(env, session, longEnough)
		s.waitForRemoval(env)
	})
}

func joinsInTheMiddle() *Scenario {
	return &Scenario{
		ID: "joins-in-the-middle", Family: followFamily,
		Line: "two clients attach to a job by its id: " +
			"one reaches the same totals as the submitter, the other receives every push after a given number",
		Shape:      Shape{Datacenters: 2, Workers: 1, Clients: 3, Cores: 2},
		Invariants: []string{invariant.ClientOrder, invariant.Conservation, invariant.AggregateOnce},
		Sometimes: []string{
			"a session began in the middle", "a client joined after the end", "a job was COMPLETED",
		},
		Body: func(s *Stage) {
			spec := s.job("j", 30, 3*time.Second)
			s.submitForFollowers(spec)
			s.Client(1, func(env core.Env, c *client.Client) {
				job := s.waitForJobID(env)
				s.sleep(env, check.Draw(s.Run, "it joins after", time.Second, 4200*time.Millisecond, 0))
				if s.audit.Ended(job) {
					s.Run.Reached("a client joined after the end")
				}
				session := s.attach(c, job, 0)
				s.audit.Witness(c, session, spec)
				s.await(env, session, longEnough)
			})
			s.Client(2, func(env core.Env, c *client.Client) {
				job := s.waitForJobID(env)
				s.awaitLoad(env, c, job) // a job that waits for a datacenter may not have the push number drawn below
				s.sleep(env, time.Second)
				s.await(env, s.attach(c, job, check.Draw(s.Run, "from number", uint64(1), 3)), longEnough)
			})
		},
	}
}

func twoPlaces() *Scenario {
	return &Scenario{
		ID: "two-places", Family: followFamily,
		Line: "several clients follow one job, and one of them is slow, paused or gone: " +
			"the others still receive their pushes in time",
		Shape: Shape{
			Datacenters: 2, Workers: 1, Clients: 3, Cores: 2,
			Gate: func(c *gate.Config) {
				c.PushInterval, c.PushTimeout, c.ReplayLog = 50*time.Millisecond, 500*time.Millisecond, 16
			},
			Client: func(c *client.Config) {
				c.Silence, c.CallTimeout, c.Queue = time.Second, time.Second, 4
			},
		},
		Faults: []sim.FaultKind{
			sim.FaultPause, sim.FaultSlowCPU, sim.FaultNarrowLink, sim.FaultPartition, sim.FaultCrashForGood,
		},
		FaultsFrom: time.Second, FaultsUntil: 7 * time.Second,
		Aim: func(f *sim.Faults) { targetNodes(f, topo.Client(2)) },
		Invariants: []string{
			invariant.ClientOrder, invariant.CallbackIsolation, invariant.Conservation, invariant.Liveness,
		},
		Sometimes: []string{
			"a gap was announced", "a stuck subscription's pushes were dropped", "a job was COMPLETED",
		},
		Body: func(s *Stage) {
			spec := s.localJob("j", 30, 5*time.Second)
			spec.Windows = smallWindows()
			s.submitForFollowers(spec)
			for i := 1; i < s.Shape.Clients; i++ {
				s.Client(i, func(env core.Env, c *client.Client) {
					session := s.attach(c, s.waitForJobID(env), 0)
					s.audit.Witness(c, session, spec)
					takes := check.Draw(s.Run, topo.Client(i)+" takes", 0, 300*time.Millisecond)
					s.subscribe(session, "slow", client.Callbacks{
						Windows: func([]stats.Window) { s.sleep(env, takes) },
						Gap:     func(protocol.Gap) { s.Run.Reached("a gap was announced") },
					})
					s.awaitAny(env, session)
				})
			}
		},
	}
}

// submitsAndLeaves has a job that nobody follows. Another client only queries its status.
func submitsAndLeaves() *Scenario {
	return &Scenario{
		ID: "submits-and-leaves", Family: "idempotent submission and retry storms",
		Line: "a client submits the same job repeatedly from ten tasks, and crashes: " +
			"the job runs once, ends and is forgotten, although nobody follows it",
		Shape:      Shape{Datacenters: 2, Workers: 1, Clients: 2, Cores: 2, Client: shortRetries},
		Faults:     []sim.FaultKind{sim.FaultCut, sim.FaultReset, sim.FaultHalfOpen, sim.FaultHold},
		FaultsFrom: 20 * time.Millisecond, FaultsUntil: 1500 * time.Millisecond, // while the first client submits
		Aim: func(f *sim.Faults) { targetNodes(f, topo.Client(0)) },
		Invariants: []string{
			invariant.OneKeyOneJob, invariant.JobRegistry, invariant.NoResidue, invariant.Liveness, invariant.Capacity,
		},
		Sometimes: []string{
			"a key was known", "a job was COMPLETED", "a job was forgotten that nobody followed",
		},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				storm := core.NewGroup(env, env.Context())
				for n := range 10 {
					storm.Go("same/"+number(n), func(context.Context) error {
						for env.Now() < core.Instant(1200*time.Millisecond) {
							if job, err := s.audit.Register(env, c, s.job("j", 20, time.Second)); err == nil {
								s.shareJobID(job.Job)
							}
							s.sleep(env, 100*time.Millisecond)
						}
						return nil
					})
				}
				_ = storm.Wait()
				s.World.Node(topo.Client(0)).Crash()
			})
			s.Client(1, func(env core.Env, c *client.Client) {
				for job := s.waitForJobID(env); env.Now() < core.Instant(longEnough); {
					if _, err := s.audit.Status(env, c, job); errors.Is(err, rpc.NotFound) {
						s.Run.Reached("a job was forgotten that nobody followed")
						break
					}
					s.sleep(env, 500*time.Millisecond)
				}
				s.waitForRemoval(env)
			})
		},
	}
}
