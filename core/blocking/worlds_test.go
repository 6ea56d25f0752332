package blocking_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
	"github.com/windtunnel/windtunnel/transport"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// A program is the code of one task of a node. It may start other tasks and wait for them. It asserts on r.
type program func(r require.TestingT, env core.Env)

// inAWorld returns a run of the program in a World without stalls, which detects tasks that wait forever.
func inAWorld(p program) func(r *check.Run) {
	return func(r *check.Run) {
		// The tests in data_races_test.go check for data races.
		w := r.World(sim.Config{Stalls: sim.Quiet(), IgnoreDataRaces: true})
		w.Workload(w.AddNode("n", nil), "main", func(env core.Env) { p(r, env) })
		w.Run()
	}
}

// everyOrder runs the program with every order in which its tasks can run.
func everyOrder(t *testing.T, p program) {
	t.Helper()
	simtest.Exhaust(t, inAWorld(p))
}

// runSimulatedAndReal runs the program under 300 schedules of a World, and 30 times on a real node.
func runSimulatedAndReal(t *testing.T, p program) {
	t.Helper()
	t.Run("simulated", func(t *testing.T) {
		simtest.CheckWith(t, simtest.Options{Seeds: 300}, inAWorld(p))
	})
	t.Run("real", func(t *testing.T) {
		env := newEnv(t)
		for range 30 {
			p(t, env)
		}
	})
}

// newEnv returns the environment of a real node with random delays at interleaving points. The node stops with
// the test.
func newEnv(t *testing.T) core.Env {
	t.Helper()
	n, err := transport.New(transport.Config{Name: "n", Perturb: 1})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Stop(context.Background())) })
	return n.Env()
}

// newGroup returns a group whose context ends after a minute, so that a lost wake-up causes an error on a real
// node, too.
func newGroup(env core.Env) (*core.Group, context.CancelFunc) {
	ctx, cancel := env.WithTimeout(env.Context(), time.Minute)
	return core.NewGroup(env, ctx), cancel
}
