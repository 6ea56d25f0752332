package simtest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// t stands for the parameter of a test function. An Example has none, so TestExample runs this one.
var t *testing.T

func TestExample(test *testing.T) {
	t = test
	Example()
}

// This is the body of an ordinary test function with the parameter t. It uses the Run for assertions, inside tasks too.
func Example() {
	simtest.Check(t, func(r *check.Run) {
		w := r.World(sim.Config{})
		w.Workload(w.AddNode("n1", func(core.Env) {}), "nap", func(env core.Env) {
			before := env.Now()
			require.NoError(r, env.Sleep(env.Context(), time.Hour)) // takes no real time
			require.GreaterOrEqual(r, env.Now().Sub(before), time.Hour)
		})
		w.Run()
	})
}
