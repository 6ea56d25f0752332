package transporttest_test

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/transport/transporttest"
)

func TestALoopReceivesItsOwnMessagesInOrderUntilItIsClosed(t *testing.T) {
	loop := transporttest.NewLoop()
	for _, body := range []string{"1", "2"} {
		require.NoError(t, loop.Send(t.Context(), "elsewhere:1", core.Message{Class: core.Low, Body: []byte(body)}))
	}
	for _, body := range []string{"1", "2"} {
		_, m, err := loop.Recv(t.Context())
		require.NoError(t, err)
		require.Equal(t, core.Message{Class: core.Low, Body: []byte(body), Sender: loop.Addr()}, m)
	}

	stopped := errors.New("stopped")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(stopped)
	_, _, err := loop.Recv(ctx)
	require.ErrorIs(t, err, stopped)

	require.NoError(t, loop.Close())
	err = loop.Send(t.Context(), loop.Addr(), core.Message{})
	require.ErrorIs(t, err, core.ErrClosed)
	require.ErrorIs(t, err, core.ErrDefinite)
	_, _, err = loop.Recv(t.Context())
	require.ErrorIs(t, err, core.ErrClosed)
}
