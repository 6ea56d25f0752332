package simtest

import (
	"fmt"
	"testing"

	"github.com/windtunnel/windtunnel/sim/doctor"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// diagnose runs the doctor on the base seed.
func (s suite) diagnose(t *testing.T, test string, scenario Scenario) {
	t.Helper()
	strategy, err := s.options.strategy()
	if err != nil {
		t.Fatal(err)
	}
	diagnosis, err := doctor.Diagnose(t.Context(), doctor.Case{
		Name: scenario.Name, Body: scenario.Body, Strategy: strategy, Seed: s.options.Base,
		Args: rerunArgs(test),
	})
	switch {
	case err != nil:
		t.Fatal(err)
	case diagnosis != nil:
		fmt.Fprint(t.Output(), diagnosis)
		t.Fail()
	default:
		fmt.Fprintf(t.Output(), "doctor: seed %d of %s had one trace in all runs of four processes\n",
			s.options.Base, scenario.Name)
	}
}

// diverged describes a divergence, with the command that explains it, if there is one.
func (s suite) diverged(t *testing.T, i int, d *explore.Divergence) string {
	t.Helper()
	if d.Mutated { // the doctor can only examine seeds
		return fmt.Sprintln(d)
	}
	next := fmt.Sprintf("%s -sim.doctor -sim.seed=%d", testCommand(s.test(t, i)), d.Seed)
	if s.options.Strategy != "" {
		next += " -sim.strategy=" + s.options.Strategy
	}
	return fmt.Sprintf("%v\nask why: %s\n", d, next)
}
