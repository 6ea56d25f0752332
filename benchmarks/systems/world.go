package systems

import (
	"fmt"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// Simulate runs the system once, in a World with the default settings. It is the body of a simulated test.
func (s System) Simulate(r *check.Run) {
	world := r.World(sim.Config{})
	report := func(err error) {
		if err != nil {
			r.Errorf("%v", err)
		}
	}
	for _, server := range s.servers {
		world.AddNode(server.name, func(env core.Env) { report(server.serve(env, sim.DiskOf(env))) })
	}
	for i := range s.clients {
		world.Workload(world.AddNode(fmt.Sprint("client", i), nil), "work", func(env core.Env) {
			report(s.runClient(env, i))
		})
	}
	world.Run()
}
