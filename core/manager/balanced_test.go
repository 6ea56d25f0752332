package manager_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/transport"
	"github.com/windtunnel/windtunnel/transport/transporttest"
)

// Behind a load balancer, only a new connection can reach another gate. ManagerHello.Place identifies the manager's
// machine, so it must not be a loopback address, which other machines have, too.
func TestAManagerRedialsAfterAStandbyGateAndRegistersAUniquePlace(t *testing.T) {
	balancer, err := transport.New(transport.Config{Name: "gates"})
	require.NoError(t, err)
	defer balancer.Kill()
	places := make(chan string, 100)
	register := func(_ context.Context, _ core.Address, in *protocol.ManagerHello) (*protocol.GateHello, error) {
		places <- in.Place
		return nil, rpc.Errorf(rpc.StandBy, "another gate leads")
	}
	gates, err := rpc.Start(balancer.Env(), "127.0.0.1:0", rpc.Config{}, func(n *rpc.Node) {
		rpc.Handle(n, protocol.MethodManagerRegister, register)
	})
	require.NoError(t, err)
	env, config := transporttest.NewEnv(t, "manager"), manager.DefaultConfig()
	config.Datacenter, config.Gate = "dc", gates.Addr()
	m, err := manager.New(env, config)
	require.NoError(t, err)
	env.Go("manager", func() { m.Run() })
	for hellos := 0; hellos == 0 || balancer.Counters().Accepted < 2; hellos++ {
		require.Less(t, hellos, 20, "the manager must open a new connection after a standby's response")
		require.NotContains(t, <-places, string(m.Addr()), "Place must not contain the loopback address")
	}
}
