package etcd

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestALedgerWithoutAConnectionSaysWhy(t *testing.T) {
	need.Long(t)
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	go func() { // This server closes each connection at once, as a TLS server does if its client has no TLS.
		for {
			socket, err := listener.Accept()
			if err != nil {
				return
			}
			_ = socket.Close()
		}
	}()
	t.Cleanup(func() { _ = listener.Close() })
	_, refused := net.Dial("tcp", need.RefusingAddress)
	require.Error(t, refused)
	for _, c := range []struct{ want, address, password string }{
		{refused.Error(), need.RefusingAddress, ""},
		{refused.Error(), need.RefusingAddress, "secret"},
		{"it closes the connection at once", listener.Addr().String(), ""},
	} {
		l, err := Open(Config{Endpoints: []string{c.address}, User: "me", Password: c.password})
		require.NoError(t, err)
		require.Eventually(t, func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			defer cancel()
			_, err = l.Lease(ctx, ledger.Candidate{ID: 1, Address: "here"}, time.Second)
			require.ErrorIs(t, err, context.DeadlineExceeded)
			return l.failure.Load() != nil && *l.failure.Load() != ""
		}, time.Minute, time.Millisecond)
		require.ErrorContains(t, err, "ledger: no connection to etcd: ")
		require.ErrorContains(t, err, c.want)
		require.NotContains(t, err.Error(), "deadline")
		require.NoError(t, l.Close())
	}
}

func TestAllErrorsOfAClosedConnectionGetTheSameExplanation(t *testing.T) {
	for _, message := range []string{
		`latest balancer error: connection error: desc = "error reading server preface: EOF"`,
		`connection error: desc = "error reading server preface: read tcp [::1]:1: read: connection reset by peer"`,
		`connection error: desc = "write tcp 127.0.0.1:1->127.0.0.1:2: write: broken pipe"`,
		`connection error: desc = "wsarecv: An existing connection was forcibly closed by the remote host."`,
		`latest balancer error: write tcp 127.0.0.1:1->127.0.0.1:2: write: broken pipe`,
	} {
		require.Contains(t, connectionFailure(message), "it closes the connection at once", message)
	}
}
