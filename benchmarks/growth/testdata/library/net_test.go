package library

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/rpc/rpcgrpc"
	"github.com/windtunnel/windtunnel/core/rpc/rpchttp"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/transport"
)

const wait rpc.Method[time.Duration, bool] = "wait"

func serve(env core.Env, address string) *rpc.Node {
	return must(rpc.Start(env, address, rpc.Config{}, func(n *rpc.Node) {
		wait.Handle(n, func(ctx context.Context, _ core.Address, d time.Duration) (bool, error) {
			return true, env.Sleep(ctx, d)
		})
	}))
}

// addCallers adds size nodes, each of which calls a peer once a second.
func addCallers(w *sim.World, peer func(i int) int) {
	for i := range *size {
		name := fmt.Sprint("n", i)
		w.AddNode(name, func(env core.Env) {
			node := serve(env, name+":1")
			for env.Sleep(env.Context(), time.Second) == nil {
				_, _ = wait.Call(env.Context(), node, core.Address(fmt.Sprintf("n%d:1", peer(i))), 0)
			}
		})
	}
	w.Workload(w.AddNode("clock", nil), "wait", func(env core.Env) { sleep(env, 5*time.Second) })
}

func next(i int) int { return (i + 1) % *size }

func TestNodes(t *testing.T) { simulate(t, func(_ *check.Run, w *sim.World) { addCallers(w, next) }) }

func TestClients(t *testing.T) {
	simulate(t, func(_ *check.Run, w *sim.World) { addCallers(w, func(int) int { return 0 }) })
}

func TestNodesWithFaults(t *testing.T) {
	simulate(t, func(r *check.Run, w *sim.World) {
		addCallers(w, next)
		require.NoError(r, w.Inject(sim.Faults{Until: 4 * time.Second, NoSwarm: true}))
	})
}

func TestMessages(t *testing.T) {
	simulate(t, func(r *check.Run, w *sim.World) {
		w.Workload(w.AddNode("a", nil), "receive", func(env core.Env) {
			endpoint := must(env.Listen("tcp", "a:1"))
			for range *size {
				_, _, err := endpoint.Recv(env.Context())
				require.NoError(r, err)
			}
		})
		w.Workload(w.AddNode("b", nil), "send", func(env core.Env) {
			sleep(env, time.Second)
			endpoint := must(env.Listen("tcp", "b:1"))
			for range *size {
				require.NoError(r, endpoint.Send(env.Context(), "a:1", core.Message{Body: []byte("hello")}))
				sleep(env, 5*time.Millisecond)
			}
		})
	})
}

func TestPendingCalls(t *testing.T) {
	simulate(t, func(r *check.Run, w *sim.World) {
		w.AddNode("a", func(env core.Env) { serve(env, "a:1") })
		w.Workload(w.AddNode("b", nil), "call", func(env core.Env) {
			node := serve(env, "b:1")
			sleep(env, time.Second)
			inTasks(env, func() { _, _ = wait.Call(env.Context(), node, "a:1", time.Second) })
		})
	})
}

// callServer has a client call a server size times.
func callServer(t *testing.T, register func(*rpc.Node), call func(ctx context.Context, client *rpc.Node) error) {
	simulate(t, func(r *check.Run, w *sim.World) {
		w.AddNode("a", func(env core.Env) { must(rpc.Start(env, "a:1", rpc.Config{}, register)) })
		w.Workload(w.AddNode("b", nil), "call", func(env core.Env) {
			client := serve(env, "b:1")
			sleep(env, time.Second)
			for range *size {
				require.NoError(r, call(env.Context(), client))
			}
		})
	})
}

func TestHTTPRequests(t *testing.T) {
	callServer(t, func(n *rpc.Node) { rpchttp.Serve(n, http.NotFoundHandler()) },
		func(ctx context.Context, client *rpc.Node) error {
			request := must(http.NewRequestWithContext(ctx, http.MethodGet, "http://a:1/", nil))
			return must(rpchttp.Transport{Node: client}.RoundTrip(request)).Body.Close()
		})
}

func TestGRPCCalls(t *testing.T) {
	callServer(t, func(n *rpc.Node) { healthpb.RegisterHealthServer(rpcgrpc.Server{Node: n}, health.NewServer()) },
		func(ctx context.Context, client *rpc.Node) error {
			service := healthpb.NewHealthClient(rpcgrpc.Conn{Node: client, To: "a:1"})
			_, err := service.Check(ctx, &healthpb.HealthCheckRequest{})
			return err
		})
}

func realNode(t *testing.T, name string) *rpc.Node {
	process := must(transport.New(transport.Config{Name: name}))
	t.Cleanup(func() { _ = process.Stop(context.Background()) })
	return serve(process.Env(), "127.0.0.1:0")
}

func TestRealCalls(t *testing.T) {
	server, client := realNode(t, "server"), realNode(t, "client")
	for range *size {
		must(wait.Call(t.Context(), client, server.Addr(), 0))
	}
}

func TestRealPeers(t *testing.T) {
	server := realNode(t, "server")
	for i := range *size {
		must(wait.Call(t.Context(), realNode(t, fmt.Sprint("n", i)), server.Addr(), 0))
	}
}

func TestElements(t *testing.T) {
	type item struct {
		Name  string
		Count int
	}
	var sent, received struct{ Items []item }
	for i := range *size {
		sent.Items = append(sent.Items, item{"tea", i})
	}
	for range 20 {
		require.NoError(t, wire.Unmarshal(wire.Marshal(wire.Plain(&sent)), wire.Plain(&received)))
	}
	require.Len(t, received.Items, *size)
}
