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

// t stands for the parameter of a test function. An Example has no such parameter, so TestExample runs the Example.
var t *testing.T

func TestExample(test *testing.T) {
	t = test
	Example()
}

// This is the body of an ordinary test with the parameter t. Ann's deposit normally ends before Bob's begins. Without
// the lock, one of the schedules delays Ann between her read and her write, and the test fails with a lost update.
func Example() {
	simtest.Check(t, func(r *check.Run) {
		world, balance := r.World(sim.Config{}), 0
		bank := world.AddNode("bank", nil)
		world.Workload(bank, "open", func(env core.Env) {
			lock := env.NewLocker()
			for i, name := range []string{"ann", "bob"} {
				world.Workload(bank, name, func(env core.Env) {
					_ = env.Sleep(env.Context(), time.Duration(i)*time.Millisecond) // takes no real time
					lock.Lock()
					defer lock.Unlock()
					read := balance
					env.Yield("between the read and the write")
					balance = read + 10
				})
			}
		})
		world.Run()
		require.Equal(r, 20, balance)
	})
}
