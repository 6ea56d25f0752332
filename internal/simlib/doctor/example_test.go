package doctor_test

import (
	"context"
	"fmt"
	"os"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/simlib/doctor"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// In a test, use the flag -sim.doctor of package simtest instead.
func ExampleDiagnose() {
	guests := map[string]bool{}
	for i := range 20 { // A small map often has the same order in several runs.
		guests[fmt.Sprint("guest", i)] = true
	}
	greet := func(r *check.Run) {
		w := r.World(sim.Config{})
		w.Workload(w.AddNode("n1", func(core.Env) {}), "greets", func(env core.Env) {
			for name := range guests {
				env.Go(name, func() {})
			}
		})
		w.Run()
	}
	if request, is, err := explore.RerunRequested(); is && err == nil {
		_ = request.Serve(check.Scenario("greet", greet).Body) // without an answer, the requesting process fails
		os.Exit(0)
	}
	diagnosis, err := doctor.Diagnose(context.Background(), doctor.Case{
		Name: "greet", Body: greet, Strategy: explore.Random, Seed: 1,
		Args: []string{"-test.run=^ExampleDiagnose$"},
	})
	fmt.Println(err, diagnosis.Cause, diagnosis.Place)
	// Output: <nil> map order internal/simlib/doctor/example_test.go:24
}
