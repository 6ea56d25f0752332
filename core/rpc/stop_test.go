package rpc_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
	"github.com/windtunnel/windtunnel/transport"
	"github.com/windtunnel/windtunnel/transport/transporttest"
)

// nap is a test method whose request says how long the handler is to sleep.
const nap rpc.Method[time.Duration, bool] = "nap"

func TestAStoppedNodeFinishesItsRequestsWithinItsGrace(t *testing.T) {
	for name, c := range map[string]struct {
		takes, stopsAfter time.Duration // how long the request takes; when the server must have stopped
		wantCall          error
		wantWait          string
	}{
		"in time":  {takes: 2 * time.Second, stopsAfter: 3 * time.Second},
		"too long": {time.Minute, 5 * time.Second, rpc.Cancelled, "requests that were cancelled after 3s: 1"},
	} {
		simtest.CheckWith(t, simtest.Options{Scenario: name, Seeds: 20}, func(r *check.Run) {
			w := r.World(sim.Config{Stalls: sim.Quiet()}) // no task is ever delayed
			stopped, waited := time.Duration(0), error(nil)
			server := w.AddNode("server", func(env core.Env) {
				node, err := rpc.Start(env, ":1", rpc.Config{Grace: 3 * time.Second}, func(node *rpc.Node) {
					nap.Handle(node, func(ctx context.Context, _ core.Address, d time.Duration) (bool, error) {
						return true, env.Sleep(ctx, d)
					})
				})
				require.NoError(r, err)
				waited, stopped = node.Wait(), w.Now()
				sim.Exit(env, time.Hour) // ends the process; the node would boot again after an hour
			})
			w.After(time.Second, "stop", server.Stop)
			call := func(client string, at, takes time.Duration, want error) {
				w.Workload(w.AddNode(client, nil), "call", func(env core.Env) {
					node, err := rpc.Start(env, ":0", rpc.Config{Timeout: time.Hour}, nil)
					require.NoError(r, err)
					require.NoError(r, env.Sleep(env.Context(), at))
					_, err = nap.Call(env.Context(), node, "server:1", takes)
					require.ErrorIs(r, err, want)
					require.NoError(r, env.Sleep(env.Context(), time.Second))
				})
			}
			call("early", 0, c.takes, c.wantCall)
			call("late", 1500*time.Millisecond, 0, rpc.Busy)
			w.Run()
			require.Positive(r, stopped)
			require.Less(r, stopped, c.stopsAfter)
			if c.wantWait == "" {
				require.NoError(r, waited)
			} else {
				require.ErrorContains(r, waited, c.wantWait)
			}
		})
	}
}

func TestARealNodeRespondsWhileItStops(t *testing.T) {
	server, err := transport.New(transport.Config{Name: "server"})
	require.NoError(t, err)
	defer server.Kill()
	env, stopped := server.Env(), make(chan error, 1)
	node, err := rpc.Start(env, "127.0.0.1:0", rpc.Config{Grace: time.Minute}, func(node *rpc.Node) {
		nap.Handle(node, func(ctx context.Context, _ core.Address, _ time.Duration) (bool, error) {
			go func() { stopped <- server.Stop(context.Background()) }()
			<-env.Context().Done()
			return true, ctx.Err()
		})
	})
	require.NoError(t, err)
	client, err := rpc.Start(transporttest.NewEnv(t, "client"), "127.0.0.1:0", rpc.Config{Timeout: time.Minute}, nil)
	require.NoError(t, err)
	_, err = nap.Call(t.Context(), client, node.Addr(), 0)
	require.NoError(t, err)
	require.NoError(t, <-stopped)
}
