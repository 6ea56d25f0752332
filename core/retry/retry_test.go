package retry

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/rpc"
)

func TestOnlyARefusalIsSettled(t *testing.T) {
	require.True(t, Settled(&rpc.RemoteError{Code: rpc.Invalid}))
	require.False(t, Settled(&rpc.RemoteError{Code: rpc.Busy}))
	require.False(t, Settled(io.EOF))
}
