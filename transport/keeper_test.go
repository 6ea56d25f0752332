package transport

import (
	"context"
	"io"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
)

// fakeNetwork connects a client with two servers, "a:1" and "b:1", in memory and on virtual time.
type fakeNetwork struct {
	client  *endpoint
	servers map[string]*endpoint

	mu sync.Mutex
	faults
}

type faults struct {
	resolved    []string // what "name:1" resolves to
	lookupTime  time.Duration
	stuckBefore time.Time // connections that were made before this time carry no more data
	downUntil   time.Time // requests for a connection to "a:1" are lost
	pausedUntil time.Time // the servers read nothing
}

func (n *fakeNetwork) current() faults {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.faults
}

func (n *fakeNetwork) inject(f faults) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.faults = f
}

type fakeListener struct{ net.Listener }

func (fakeListener) Addr() net.Addr { return &net.UnixAddr{} }
func (fakeListener) Close() error   { return nil }

// fakeSocket reads from one pipe and writes to another, so that it can be half closed.
type fakeSocket struct {
	net.Conn
	out    net.Conn
	remote string
}

func (s fakeSocket) Write(b []byte) (int, error) { return s.out.Write(b) }
func (s fakeSocket) CloseWrite() error           { return s.out.Close() }
func (s fakeSocket) RemoteAddr() net.Addr        { return &net.UnixAddr{Name: s.remote} }
func (s fakeSocket) Close() error                { s.out.Close(); return s.Conn.Close() }

// pipe returns one direction of a connection.
func (n *fakeNetwork) pipe() (reader, writer net.Conn) {
	writer, in := net.Pipe()
	out, reader := net.Pipe()
	made := time.Now()
	go func() {
		for b := make([]byte, 1024); ; {
			size, err := in.Read(b)
			time.Sleep(time.Until(n.current().pausedUntil))
			if made.Before(n.current().stuckBefore) {
				io.Copy(io.Discard, in)
				return
			}
			if err != nil {
				out.Close()
				return
			}
			out.Write(b[:size])
		}
	}()
	return reader, writer
}

func (n *fakeNetwork) dial(ctx context.Context, _, address string) (net.Conn, error) {
	if address == "a:1" && time.Now().Before(n.current().downUntil) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	near, far := fakeSocket{remote: address}, fakeSocket{}
	near.Conn, far.out = n.pipe()
	far.Conn, near.out = n.pipe()
	n.servers[address].admit(far) // the server accepts the connection
	return near, nil
}

func (n *fakeNetwork) lookup(ctx context.Context, address string) ([]string, error) {
	if address != "name:1" {
		return []string{address}, nil
	}
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(n.current().lookupTime):
		return n.current().resolved, nil
	}
}

// onFakeNetwork runs a test with default timeouts, in which the client has a connection to "a:1" by "name:1".
func onFakeNetwork(t *testing.T, test func(*testing.T, *fakeNetwork)) {
	synctest.Test(t, func(t *testing.T) {
		start := func(name string) *endpoint {
			node, err := New(Config{Name: name})
			require.NoError(t, err)
			t.Cleanup(node.Kill)
			e := newEndpoint(node, fakeListener{})
			node.adopt(e) // registers the endpoint with its node
			go e.keepAliveLoop()
			return e
		}
		n := &fakeNetwork{client: start("client"), servers: map[string]*endpoint{"a:1": start("a"), "b:1": start("b")}}
		n.client.lookup, n.client.dialTCP, n.resolved = n.lookup, n.dial, []string{"a:1", "b:1"}
		n.reaches(t, "a:1")
		time.Sleep(time.Millisecond)
		test(t, n)
	})
}

// reaches requires that a message to "name:1" arrives at the given server.
func (n *fakeNetwork) reaches(t *testing.T, server string) {
	t.Helper()
	require.NoError(t, n.client.Send(t.Context(), "name:1", core.Message{}))
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	_, _, err := n.servers[server].Recv(ctx)
	require.NoError(t, err)
}

func TestABlackHoledConnectionIsReplacedAfterTheKeepAlive(t *testing.T) {
	onFakeNetwork(t, func(t *testing.T, n *fakeNetwork) {
		n.inject(faults{stuckBefore: time.Now(), resolved: []string{"a:1"}})
		time.Sleep(6 * time.Second)
		n.reaches(t, "a:1")
	})
}

func TestAnOutageEndsWithinASecondOfItsRepair(t *testing.T) {
	for outage := 5 * time.Second; outage < 19*time.Second; outage += 700 * time.Millisecond {
		onFakeNetwork(t, func(t *testing.T, n *fakeNetwork) {
			n.inject(faults{stuckBefore: time.Now(), downUntil: time.Now().Add(outage), resolved: []string{"a:1"}})
			time.Sleep(outage + time.Second)
			n.reaches(t, "a:1")
		})
	}
}

func TestAConnectionIsReplacedWithoutANameServer(t *testing.T) {
	onFakeNetwork(t, func(t *testing.T, n *fakeNetwork) {
		n.inject(faults{stuckBefore: time.Now(), lookupTime: time.Hour, resolved: []string{"b:1"}})
		time.Sleep(6 * time.Second)
		n.reaches(t, "a:1")
	})
}

func TestAVanishedPeerIsFoundAtItsNewAddress(t *testing.T) {
	onFakeNetwork(t, func(t *testing.T, n *fakeNetwork) {
		n.inject(faults{stuckBefore: time.Now(), downUntil: time.Now().Add(time.Hour), resolved: []string{"b:1"}})
		time.Sleep(7 * time.Second)
		n.reaches(t, "b:1")
	})
}

func TestAPausedPeerKeepsItsConnection(t *testing.T) {
	onFakeNetwork(t, func(t *testing.T, n *fakeNetwork) {
		n.inject(faults{pausedUntil: time.Now().Add(18 * time.Second), resolved: []string{"a:1"}})
		time.Sleep(time.Minute)
		require.EqualValues(t, 1, n.client.node.Counters().Dials)
		require.Zero(t, n.client.node.Counters().ConnectionsLost)
		n.reaches(t, "a:1")
	})
}

func TestRedialReachesTheNextAddress(t *testing.T) {
	onFakeNetwork(t, func(t *testing.T, n *fakeNetwork) {
		for _, server := range []string{"b:1", "a:1"} {
			n.client.Redial("name:1")
			n.reaches(t, server)
		}
	})
}

func TestASlowLookupIsNamedAndAwaited(t *testing.T) {
	onFakeNetwork(t, func(t *testing.T, n *fakeNetwork) {
		n.inject(faults{lookupTime: 11 * time.Second, resolved: []string{"a:1"}})
		n.client.Redial("name:1")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.ErrorContains(t, n.client.Send(ctx, "name:1", core.Message{}), "to the lookup of the name")
		n.reaches(t, "a:1")
	})
}

// A place ID identifies where an endpoint listens: see peers.Place.
func TestPlaceIDSurvivesARestartOnlyIfTheNetworkNamespaceIsKnown(t *testing.T) {
	first, _ := endpointPair(t)
	restarted := newEndpoint(first.node, first.listener)
	require.Equal(t, networkStack() != "", first.Place() == restarted.Place())
}
