package transport_test

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/transport"
)

// rawServer accepts connections until the test ends, and calls serve for each.
func rawServer(t *testing.T, serve func(net.Conn)) core.Address {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var running sync.WaitGroup
	running.Go(func() {
		for {
			socket, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() {
				defer socket.Close()
				serve(socket)
			})
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		running.Wait()
	})
	return core.Address(listener.Addr().String())
}

func TestSendSaysInOneSentenceWhyNoNodeWasReached(t *testing.T) {
	n := newNode(t, transport.Config{Name: "n"})
	e := listen(t, n)
	hasty := listen(t, newNode(t, transport.Config{Name: "hasty", HandshakeTimeout: 50 * time.Millisecond}))
	web, secure := httptest.NewServer(http.NotFoundHandler()), httptest.NewTLSServer(http.NotFoundHandler())
	defer web.Close()
	defer secure.Close()
	readAll := func(socket net.Conn) { _, _ = io.Copy(io.Discard, socket) }
	cases := map[string]struct {
		from core.Endpoint
		to   core.Address
		want string
	}{
		"nobody listens":           {e, need.RefusingAddress, "connection refused"},
		"an unconnected node name": {e, "worker-1", "not connected"},
		"HTTP": {e, core.Address(web.Listener.Addr().String()), "the peer speaks HTTP, " +
			"not the protocol of package transport"},
		"TLS":            {e, core.Address(secure.Listener.Addr().String()), ""},
		"silence":        {hasty, rawServer(t, readAll), "no response within 50ms to the handshake"},
		"closes at once": {e, rawServer(t, func(net.Conn) {}), ""},
		"a node of a later release": {e, rawServer(t, func(s net.Conn) {
			_, _ = s.Write(rawHello(7, 9, 1, "new")) // a peer that speaks the protocol versions 7 to 9
			readAll(s)
		}), "node n speaks versions 2 to 2 of the protocol and node new 7 to 9: upgrade the earlier release"},
		"a full node": {e, rawServer(t, func(s net.Conn) {
			_, _ = s.Write(rawFrame(2, 0, 4, []byte("full")...)) // a refusal, whose reason has 4 bytes
			readAll(s)
		}), `the peer refuses the connection: "full"`},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			err := c.from.Send(context.Background(), c.to, text("hello"))
			require.ErrorIs(t, err, core.ErrUnreachable)
			require.ErrorIs(t, err, core.ErrDefinite)
			var unreachable *core.UnreachableError
			require.ErrorAs(t, err, &unreachable)
			require.Equal(t, c.to, unreachable.Address)
			if c.from == hasty && unreachable.Reason == "no response within 50ms" {
				return // a busy machine has not even connected by then
			}
			if c.want != "" { // otherwise the reason depends on which side closes first
				require.EqualError(t, err, "cannot reach "+string(c.to)+": "+c.want)
			}
		})
	}
}

func TestAnHTTPRequestIsAnsweredWithTheReason(t *testing.T) {
	log := newLogRecorder()
	n := newNode(t, transport.Config{Name: "n", Log: log.logger()})
	answer, err := http.Post("http://"+string(listen(t, n).Addr())+"/metrics", "text/plain", http.NoBody)
	require.NoError(t, err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusBadRequest, answer.StatusCode)
	require.Equal(t, "This port is for the nodes of a cluster. It does not speak HTTP.\n", string(body))
	require.Contains(t, log.await("connection refused"), "the peer speaks HTTP")
}
