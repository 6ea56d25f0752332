package sim_test

import (
	"strconv"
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

// This is the body of an ordinary test with the parameter t. Two nodes each add one to a number that the node ann
// keeps. If they read it with "get" and then write it, one of the schedules lets both read first, and an update is
// lost.
func Example() {
	simtest.Check(t, func(r *check.Run) {
		world, number := r.World(sim.Config{}), 0
		ann := world.AddNode("ann", func(env core.Env) { keep(env, &number) })
		for _, node := range []*sim.Node{ann, world.AddNode("bob", nil)} {
			world.Workload(node, "increment", func(env core.Env) {
				endpoint, err := env.Listen("tcp", node.Name()+":0")
				require.NoError(r, err)
				require.Positive(r, call(env, endpoint, "add"))
			})
		}
		world.Run()
		require.Equal(r, 2, number)
	})
}

// keep serves requests: "get" reads the number, "add" adds one to it, and a number replaces it.
func keep(env core.Env, number *int) {
	endpoint, err := env.Listen("tcp", "ann:1")
	for err == nil {
		from, m, failed := endpoint.Recv(env.Context())
		if failed != nil {
			return
		}
		if written, notNumber := strconv.Atoi(string(m.Body)); notNumber == nil {
			*number = written
		} else if string(m.Body) == "add" {
			*number++
		}
		err = endpoint.Send(env.Context(), from, core.Message{Body: []byte(strconv.Itoa(*number))})
	}
}

// call sends a request to ann, until a send succeeds, and returns the response.
func call(env core.Env, endpoint core.Endpoint, request string) int {
	for endpoint.Send(env.Context(), "ann:1", core.Message{Body: []byte(request)}) != nil {
		_ = env.Sleep(env.Context(), 10*time.Millisecond) // ann has not booted yet
	}
	_, m, _ := endpoint.Recv(env.Context())
	answer, _ := strconv.Atoi(string(m.Body))
	return answer
}
