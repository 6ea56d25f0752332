package transport

import (
	"context"
	"net"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// greeted is an incoming connection after the exchange of hellos, before the endpoint has attached it, that is, made it
// the peer's current connection.
type greeted struct {
	socket   net.Conn
	theirs   hello
	greeting peers.Greeting[*conn]
}

// greetFrom acts as a peer that connects to e, and returns when it has the response to its hello. dial is the sequence
// number that the peer gives this connection; later connections have higher numbers.
func greetFrom(t *testing.T, e *endpoint, dial uint64) greeted {
	t.Helper()
	here, there := net.Pipe()
	t.Cleanup(func() { _, _ = here.Close(), there.Close() })
	var peerSide sync.WaitGroup
	peerSide.Go(func() {
		theirs := e.hello
		theirs.name, theirs.endpoint, theirs.dial = "peer", 7, dial
		if writeHello(there, theirs) == nil {
			_, _ = readHello(there)
		}
	})
	theirs, greeting, err := e.exchange(here, e.hello, identity{})
	peerSide.Wait()
	require.NoError(t, err)
	return greeted{here, theirs, greeting}
}

func (g greeted) attach(e *endpoint) error {
	return e.attach(newConn(e, g.socket, g.theirs, identity{}, ""), g.greeting)
}

func TestAConnectionAttachedLateDoesNotReplaceTheLaterOne(t *testing.T) {
	e, _ := endpointPair(t)
	first, second := greetFrom(t, e, 1), greetFrom(t, e, 2)
	require.NoError(t, second.attach(e))
	current := e.peers.Find("peer")
	require.ErrorIs(t, first.attach(e), errReplaced)
	require.Same(t, current, e.peers.Find("peer"))
	require.Equal(t, uint64(1), e.node.Counters().ConnectionsReplaced)
}

// A reader may deliver messages some time after it has read them. They must not arrive after messages of the connection
// that has replaced the reader's connection.
func TestNothingArrivesFromAReplacedConnection(t *testing.T) {
	e, _ := endpointPair(t)
	first, second := greetFrom(t, e, 1), greetFrom(t, e, 2)
	require.NoError(t, first.attach(e))
	earlier := e.peers.Find("peer")
	require.NoError(t, second.attach(e))
	require.True(t, e.inbox.put(e.peers.Find("peer"), []core.Message{{Body: []byte("later")}}))
	require.False(t, e.inbox.put(earlier, []core.Message{{Body: []byte("earlier")}}))
	_, m, err := e.Recv(context.Background())
	require.NoError(t, err)
	require.Equal(t, "later", string(m.Body))
}
