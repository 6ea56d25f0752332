package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// stagesResumed loses workers while the rate changes.
func stagesResumed() *Scenario {
	return &Scenario{
		ID: "stages-resumed", Family: "worker death",
		Line: "workers crash while the rate rises, falls and pauses, at even or random intervals: " +
			"their successors run exactly what the plan has left",
		Shape: Shape{
			Datacenters: 2, Workers: 3, Clients: 1, Cores: 2, Manager: shortTimeouts, Worker: shortWorkerTimeouts,
		},
		Faults:     []sim.FaultKind{sim.FaultCrash, sim.FaultCrashForGood},
		FaultsFrom: time.Second, FaultsUntil: 6 * time.Second,
		Aim: func(f *sim.Faults) { f.Intensity = 2 },
		Invariants: []string{
			invariant.Conservation, invariant.Quantiles, invariant.NoStrayLoad, invariant.Capacity, invariant.Liveness,
		},
		Sometimes: []string{"a successor was opened", "a job was COMPLETED"},
		Body: oneJob(1, 10*time.Second, func(s *Stage, spec *protocol.JobSpec) {
			plan := load.WithStages(time.Second,
				load.Stage{From: 0, To: 61, For: 4 * time.Second}, load.Stage{For: time.Second},
				load.Stage{From: 23, To: 23, For: 2 * time.Second}, load.Stage{From: 50, To: 0, For: 3 * time.Second})
			plan.Seed = check.Draw(s.Run, "seed of random arrivals", uint64(0), 7)
			spec.Workflows[0].Plan = plan
		}),
	}
}
