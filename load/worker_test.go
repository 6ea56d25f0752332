package load

import (
	"context"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/transport"
)

// startManager starts a manager on loopback that accepts every worker. It returns its address, and the first hello.
func startManager(t *testing.T) (string, <-chan protocol.WorkerHello) {
	node, err := transport.New(transport.Config{Name: "m", Role: "manager"})
	require.NoError(t, err)
	t.Cleanup(node.Kill)
	endpoint, err := node.Env().Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	manager, err := rpc.New(node.Env(), endpoint, rpc.Config{})
	require.NoError(t, err)
	hellos, reply := make(chan protocol.WorkerHello, 1), &protocol.ManagerReply{Datacenter: "dc"}
	rpc.HandleInline(manager, protocol.MethodWorkerRegister,
		func(_ core.Address, hello *protocol.WorkerHello, r rpc.Responder) {
			r.Reply(reply)
			select {
			case hellos <- *hello:
			default:
			}
		})
	manager.HandleInline(protocol.MethodWorkerHeartbeat,
		func(_ core.Address, _ []byte, r rpc.Responder) { r.Reply(reply) })
	node.Start(func(env core.Env) { _ = manager.Serve(env.Context()) })
	return string(manager.Addr()), hellos
}

func TestAWorkerOffersItsCoresUntilItsContextEnds(t *testing.T) {
	for cores, want := range map[uint32]int{0: runtime.GOMAXPROCS(0), 37: 37} {
		manager, hellos := startManager(t)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- Worker{Name: "w1", Manager: manager, Cores: cores}.Run(ctx) }()
		select {
		case hello := <-hellos:
			assert.Equal(t, "w1", hello.Worker)
			assert.EqualValues(t, want, hello.Cores)
			cancel()
			require.NoError(t, <-ended)
		case err := <-ended:
			cancel()
			t.Fatalf("the worker ended before it registered: %v", err)
		}
	}
}

func TestAWorkerWithAWrongSettingDoesNotStart(t *testing.T) {
	manager, hellos := startManager(t)
	for want, w := range map[string]Worker{
		`allowed targets: "shop:80"`: {AllowTargets: []string{"shop:80"}},
		"join: ":                     {Join: "no token"},
		manager:                      {Listen: manager}, // The address is in use.
	} {
		w.Name, w.Manager = "w1", manager
		require.ErrorContains(t, w.Run(t.Context()), want)
	}
	require.Empty(t, hellos)
}
