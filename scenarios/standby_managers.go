package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
)

const standbyFamily = "standby managers"

// withStandbys returns a cluster whose datacenters have two managers each. Its workers keep what no gate has taken for
// longer than it takes a standby to lead.
func withStandbys(datacenters, workers int) Shape {
	return Shape{
		Datacenters: datacenters, Workers: workers, Clients: 1, Cores: 2, Standbys: 1, Worker: patientWorker,
	}
}

// onSlowDisk has the gate keep its jobs.
func onSlowDisk(s Shape) Shape {
	s.Disk = &memory.Faults{Latency: 20 * time.Millisecond}
	return s
}

// withShortStandbys returns a cluster in which a standby leads, and workers are considered dead, after little more than
// a second.
func withShortStandbys(workers int) Shape {
	shape := withStandbys(1, workers)
	shape.Worker = shortWorkerTimeouts
	shape.Manager = func(s *Stage, dc int, c *manager.Config) {
		shortTimeouts(s, dc, c)
		c.GateTimeout = 2 * time.Second
	}
	return shape
}

// allManagers returns the names of all managers of a number of datacenters with one standby each.
func allManagers(datacenters int) (names []string) {
	for dc := range datacenters {
		names = append(names, topo.Manager(dc), topo.Standby(dc, 0))
	}
	return names
}

func managersCutOff() *Scenario {
	return &Scenario{
		ID: "managers-cut-off", Family: standbyFamily,
		Line: "managers are cut off from the gate, from workers or from both, also one way: " +
			"a worker follows one leader at a time, and no shard runs on two workers",
		Shape: withShortStandbys(3),
		Faults: []sim.FaultKind{
			sim.FaultPartition, sim.FaultPartitionOneWay, sim.FaultPartitionPartial, sim.FaultHalfOpen,
		},
		FaultsFrom: time.Second, FaultsUntil: 30 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, allManagers(1)...)
			f.Intensity = 6
		},
		Invariants: []string{
			invariant.NoDoubleBooking, invariant.Conservation, invariant.NoStrayLoad, invariant.Once,
			invariant.Liveness,
		},
		Sometimes: []string{"a manager took over", "a successor was opened", "a job was COMPLETED"},
		Body:      oneJob(20, 33*time.Second, nil),
	}
}
