package transport

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
)

func endpointPair(t *testing.T) (from, to *endpoint) {
	t.Helper()
	var ends []*endpoint
	for _, name := range []string{"a", "b"} {
		n, err := New(Config{Name: name})
		require.NoError(t, err)
		t.Cleanup(func() {
			n.Kill()
			require.NoError(t, n.Wait(context.Background()))
		})
		e, err := n.Env().Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		ends = append(ends, e.(*endpoint))
	}
	return ends[0], ends[1]
}

// A Send that found no connection may start to dial only after another Send's dial has ended. Dialling again
// would replace a working connection and lose its messages.
func TestSendReusesTheConnectionOfADialThatHasJustEnded(t *testing.T) {
	from, to := endpointPair(t)
	require.NoError(t, from.Send(context.Background(), to.Addr(), core.Message{}))
	c, err := from.dialOrWait(context.Background(), to.Addr())
	require.NoError(t, err)
	require.Same(t, from.connections()[0], c)
	require.Equal(t, uint64(1), from.node.Counters().Dials)
}

func TestOldRoutesAreForgotten(t *testing.T) {
	e, to := endpointPair(t)
	e.node.config.Connections = 2
	require.NoError(t, e.Send(context.Background(), to.Addr(), core.Message{}))
	e.mu.Lock()
	e.routes["gone:1"] = &route{}
	e.routes["resting:1"] = &route{nextDialAt: time.Now().Add(time.Hour)}
	e.routes["dialling:1"] = &route{dialling: make(chan struct{})}
	e.dropOldRoutes()
	require.NotContains(t, e.routes, core.Address("gone:1"))
	require.Len(t, e.routes, 3)
	e.routes["resting:2"] = &route{nextDialAt: time.Now().Add(time.Hour)}
	e.mu.Unlock()
	require.ErrorIs(t, e.Send(context.Background(), "new:1", core.Message{}), core.ErrUnreachable)
}

func TestClosedEndpointLeavesNothingBehind(t *testing.T) {
	from, to := endpointPair(t)
	require.NoError(t, from.Send(context.Background(), to.Addr(), core.Message{}))
	_, _, err := to.Recv(context.Background())
	require.NoError(t, err)
	require.NoError(t, from.Close())
	require.NoError(t, to.Close())
	require.ErrorIs(t, to.Close(), core.ErrClosed)
	for _, e := range []*endpoint{from, to} {
		e.node.goroutines.Wait()
		require.Empty(t, e.conns)
		require.Nil(t, e.peers.Find("a"))
		require.Nil(t, e.peers.Find("b"))
		require.Empty(t, e.node.openEndpoints())
	}
}
