package client_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/transport"
	"github.com/windtunnel/windtunnel/transport/transporttest"
)

// A single node stands for several gates behind a load balancer: it responds as a standby until it has accepted a given
// number of connections, and then as the leader. The client must reconnect to find the leader, but not without end.
func TestTheLeaderIsFoundBehindOneAddress(t *testing.T) {
	balancer, err := transport.New(transport.Config{Name: "gates"})
	require.NoError(t, err)
	defer balancer.Kill()
	var leader atomic.Uint64 // the number of the first connection that reaches the leader
	list := func(context.Context, core.Address, *protocol.ListRequest) (*protocol.JobList, error) {
		if balancer.Counters().Accepted < leader.Load() {
			return nil, rpc.Errorf(rpc.StandBy, "another gate leads")
		}
		return &protocol.JobList{}, nil
	}
	gates, err := rpc.Start(balancer.Env(), "127.0.0.1:0", rpc.Config{}, func(n *rpc.Node) {
		rpc.Handle(n, protocol.MethodList, list)
	})
	require.NoError(t, err)
	env, config := transporttest.NewEnv(t, "client"), client.DefaultConfig()
	config.Gate, config.CallTimeout = gates.Addr(), time.Minute
	c, err := client.New(env, config)
	require.NoError(t, err)
	env.Go("client", func() { c.Run() })

	leader.Store(3)
	_, err = c.List(t.Context(), 0)
	require.NoError(t, err)
	leader.Store(100)
	_, err = c.List(t.Context(), 0)
	require.ErrorIs(t, err, rpc.StandBy)
}
