package transporttest_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/transport"
	"github.com/windtunnel/windtunnel/transport/transporttest"
)

// recording is a testing.T that records its errors instead of failing.
type recording struct {
	*testing.T
	errors []any
}

func (r *recording) Error(args ...any) { r.errors = append(r.errors, args...) }

func TestAPanicOfATaskFailsTheTest(t *testing.T) {
	var inner recording
	t.Run("inner", func(t *testing.T) {
		inner.T = t
		started := make(chan struct{})
		transporttest.NewEnv(&inner, "a").Go("task", func() {
			close(started)
			panic("a bug")
		})
		<-started
	})
	require.Len(t, inner.errors, 1)
	require.ErrorIs(t, inner.errors[0].(error), transport.ErrTaskPanicked)
}
