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
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// submission returns the scenarios that test how jobs are submitted to the gate, and dispatched to the managers. In a
// Scenario, Aim narrows the targets of faults, and Sometimes lists the coverage states that some run must reach.
func submission() []*Scenario { return []*Scenario{sameKey(), dispatchAgain()} }

// sameKey submits jobs under one idempotency key. It causes a storm of retries: every late or lost response leads to
// another attempt.
func sameKey() *Scenario {
	return &Scenario{
		ID: "same-key", Family: "idempotent submission and retry storms",
		Line: "clients submit two payloads under one key, many times at once: " +
			"while the gate remembers the key, one becomes a job and the other is refused",
		Shape: Shape{
			Datacenters: 1, Workers: 2, Clients: 2, Cores: 4,
			Gate: func(c *gate.Config) { c.KeyMemory = 20 * time.Second }, // longer than a job is kept
			Client: func(c *client.Config) {
				c.CallTimeout, c.RetryMost = 300*time.Millisecond, 200*time.Millisecond
			},
		},
		Faults: []sim.FaultKind{
			sim.FaultCut, sim.FaultReset, sim.FaultSlowLink, sim.FaultHold, sim.FaultHalfOpen,
		},
		FaultsFrom: 400 * time.Millisecond, FaultsUntil: 4 * time.Second,
		Aim:        func(f *sim.Faults) { targetNodes(f, topo.Gate, topo.Client(0), topo.Client(1)) },
		Invariants: []string{invariant.OneKeyOneJob, invariant.Capacity, invariant.NoResidue},
		Sometimes: []string{
			"a key was known", "another payload was refused", "the key of a forgotten job was known",
		},
		Body: func(s *Stage) {
			for i := range s.Shape.Clients {
				s.Client(i, func(env core.Env, c *client.Client) {
					storm := core.NewGroup(env, env.Context())
					for n := range 5 {
						storm.Go("same/"+oneBased(n), func(context.Context) error {
							s.submitOnce(env, c, s.job("j", 20, time.Second))
							return nil
						})
					}
					storm.Go("other", func(context.Context) error {
						s.submitOnce(env, c, s.job("j", 21, time.Second))
						return nil
					})
					_ = storm.Wait()
					// After 6 s the job is forgotten and its key is not; after 30 s both are.
					after := check.Draw(s.Run, topo.Client(i)+" asks again after",
						0, 6*time.Second, 30*time.Second)
					s.sleep(env, after)
					if after > 0 {
						s.submitOnce(env, c, s.job("j", 20, time.Second))
					}
					s.waitForJobCleanup(env)
				})
			}
		},
	}
}

// submitOnce submits a job and, if it is accepted, waits for its end.
func (s *Stage) submitOnce(env core.Env, c *client.Client, spec protocol.JobSpec) {
	job, err := s.audit.Register(env, c, spec)
	if errors.Is(err, rpc.Conflict) {
		s.Run.Reached("another payload was refused")
	}
	if errors.Is(err, rpc.NotFound) {
		s.Run.Reached("the key of a forgotten job was known")
	}
	if err != nil {
		env.Log().Info("not submitted", "error", err)
		return
	}
	s.await(env, c.Follow(job), maxJobWait)
}

// dispatchAgain makes the gate retry its dispatches soon, often while an earlier response is in transit.
func dispatchAgain() *Scenario {
	return &Scenario{
		ID: "dispatch-again", Family: "dispatch and retry",
		Line: "answers to dispatches are lost or late: " +
			"a manager that receives a dispatch again does not allocate or run anything twice",
		Shape: Shape{
			Datacenters: 2, Workers: 2, Clients: 1, Cores: 4,
			Gate: func(c *gate.Config) { c.DispatchTimeout, c.DispatchTries = 100*time.Millisecond, 50 },
		},
		Faults: []sim.FaultKind{
			sim.FaultSlowLink, sim.FaultHold, sim.FaultCut, sim.FaultReset, sim.FaultPause,
		},
		FaultsFrom: 300 * time.Millisecond, FaultsUntil: 4 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, topo.Manager(0), topo.Manager(1))
			f.Intensity = 4
		},
		allFaultKinds: true,
		Invariants:    []string{invariant.Capacity, invariant.NoStrayLoad, invariant.Conservation, invariant.Liveness},
		Sometimes:     []string{"a job was COMPLETED"},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				for n := range 3 {
					s.runTogether(env, c, []protocol.JobSpec{
						s.job("j-"+oneBased(n)+"-1", 20, 300*time.Millisecond),
						s.job("j-"+oneBased(n)+"-2", 20, 500*time.Millisecond),
					})
				}
				s.waitForJobCleanup(env)
			})
		},
	}
}
