package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// usersResumed loses workers of a closed model.
func usersResumed() *Scenario {
	return &Scenario{
		ID: "users-resumed", Family: "worker death",
		Line: "workers crash while users wait for their responses: others take over the users, " +
			"and every request is counted once or known to be unknown",
		Shape: Shape{
			Datacenters: 2, Workers: 3, Clients: 1, Cores: 2, Manager: shortTimeouts, Worker: shortWorkerTimeouts,
			Engines: []Engine{{"slow", load.Script{Latency: 120 * time.Millisecond, Tail: 30 * time.Millisecond}}},
		},
		Faults:     []sim.FaultKind{sim.FaultCrash, sim.FaultCrashForGood},
		FaultsFrom: time.Second, FaultsUntil: 6 * time.Second,
		Aim:        func(f *sim.Faults) { f.Intensity = 2 },
		Invariants: []string{invariant.Conservation, invariant.Capacity, invariant.Liveness},
		Sometimes:  []string{"a successor was opened", "a job was COMPLETED"},
		Body: oneJob(1, 8*time.Second, func(s *Stage, spec *protocol.JobSpec) {
			w := &spec.Workflows[0]
			w.Engine = "slow"
			w.Plan = load.WithUsers(load.Stage{From: 0, To: 11, For: 3 * time.Second},
				load.Stage{From: 11, To: 11, For: 5 * time.Second})
			w.Plan.Pause = 500 * time.Millisecond
			w.Plan.Iterations = check.Draw(s.Run, "iterations", uint32(0), 4)
		}),
	}
}
