package rpc_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/transport/transporttest"
)

type votes struct{ By map[string]int }

const count rpc.Method[votes, int] = "count"

func TestMethodSendsPlainValues(t *testing.T) {
	server := must(rpc.Start(transporttest.NewEnv(t, "server"), "127.0.0.1:0", rpc.Config{}, func(n *rpc.Node) {
		count.Handle(n, func(_ context.Context, from core.Address, v votes) (int, error) {
			if len(v.By) == 0 {
				return 0, rpc.Errorf(rpc.NotFound, "no votes")
			}
			return v.By[string(from)], nil
		})
	}))
	client := must(rpc.Start(transporttest.NewEnv(t, "client"), "127.0.0.1:0", rpc.Config{Timeout: 60_000 * ms}, nil))
	assert.Equal(t, 2, must(count.Call(t.Context(), client, server.Addr(), votes{map[string]int{"a": 1, "client": 2}})))

	_, err := count.Call(t.Context(), client, server.Addr(), votes{})
	assert.ErrorIs(t, err, rpc.NotFound)
	_, err = rpc.Method[int, int](count).Call(t.Context(), client, server.Addr(), 1)
	assert.ErrorIs(t, err, rpc.Invalid, "the request has another type")
	one := votes{map[string]int{"client": 1}}
	_, err = rpc.Method[votes, string](count).Call(t.Context(), client, server.Addr(), one)
	assert.ErrorIs(t, err, core.ErrIndefinite, "the reply has another type")
}

func TestStartReleasesItsAddressAfterAnError(t *testing.T) {
	env := &lastEndpoint{Env: transporttest.NewEnv(t, "a")}
	_, err := rpc.Start(env, "127.0.0.1:0", rpc.Config{CallsIn: -1}, nil)
	require.ErrorContains(t, err, "CallsIn is -1")
	_, _, err = env.endpoint.Recv(t.Context())
	require.ErrorIs(t, err, core.ErrClosed)
	_, err = rpc.Start(env, "no port", rpc.Config{}, nil)
	require.ErrorContains(t, err, "no port")
}

// lastEndpoint is an Env that keeps the result of Listen.
type lastEndpoint struct {
	core.Env
	endpoint core.Endpoint
}

func (e *lastEndpoint) Listen(network, address string) (_ core.Endpoint, err error) {
	e.endpoint, err = e.Env.Listen(network, address)
	return e.endpoint, err
}
