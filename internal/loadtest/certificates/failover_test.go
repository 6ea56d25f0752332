package certificates

import (
	"context"
	"io"
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/transport"
)

// hungAfterHandshake returns the address of a member that reads requests for certificates, and never responds.
func hungAfterHandshake(t *testing.T, m *Member) string {
	settings := m.TLS()
	settings.Serve = map[string]func(context.Context, net.Conn){
		joinProtocol: func(_ context.Context, socket net.Conn) { _, _ = io.Copy(io.Discard, socket) },
	}
	n, err := transport.New(transport.Config{Name: "hung", TLS: settings})
	require.NoError(t, err)
	t.Cleanup(func() {
		n.Kill()
		require.NoError(t, n.Wait(context.Background()))
	})
	e, err := n.Env().Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	return string(e.Addr())
}

// hungBeforeHandshake returns an address at which only the kernel accepts connections, as for a stopped process.
func hungBeforeHandshake(t *testing.T, _ *Member) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	return listener.Addr().String()
}

// The worker joins through the manager. The manager must forward that request to the gate within the timeout of one
// handshake.
func TestNodesJoinAlthoughTheirFirstPeerHangs(t *testing.T) {
	for name, hung := range map[string]func(*testing.T, *Member) string{
		"before the handshake": hungBeforeHandshake, "after the handshake": hungAfterHandshake,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newClock()
			a, log := authority(t, c), slog.New(slog.DiscardHandler)
			join := func(role string, via *Member) *Member {
				text, err := a.NewToken(role, "", Life) // the token lasts as long as a certificate
				require.NoError(t, err)
				token, err := ParseToken(text)
				require.NoError(t, err)
				ctx, cancel := context.WithTimeout(t.Context(), 6*joinTimeout)
				defer cancel()
				nodes := []string{hung(t, via), string(node(t, via).Addr())}
				m, err := Join(ctx, Config{Role: role, Name: role, Now: c.Now, Log: log, Via: nodes}, token)
				require.NoError(t, err)
				return m
			}
			gate, err := WithAuthority(Config{Role: Gate, Name: "gate", Now: c.Now, Log: log}, a)
			require.NoError(t, err)
			worker := join(Worker, join(Manager, gate))
			require.Equal(t, Worker, worker.current.Load().certificate.Leaf.Subject.CommonName)
		})
	}
}

func TestTheErrorNamesEachNodeThatHasNotResponded(t *testing.T) {
	nodes := []string{hungBeforeHandshake(t, nil), hungBeforeHandshake(t, nil)}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := askAny(ctx, nodes, nil, request{})
	require.ErrorContains(t, err, "no certificate from "+nodes[0])
	require.ErrorContains(t, err, "no certificate from "+nodes[1])
}

func TestAHandshakeThatTimesOutDoesNotBlameCertificates(t *testing.T) {
	require.ErrorContains(t, handshakeError("m:1", io.EOF, 5*time.Second), "the TLS handshake has timed out after 5s")
	require.ErrorContains(t, handshakeError("m:1", io.EOF, time.Second), "closed the connection during the TLS")
}
