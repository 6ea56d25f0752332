package simtest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOnlyATimeoutCutsASearchShort(t *testing.T) {
	ended := func(cause error) context.Context {
		ctx, cancel := context.WithCancelCause(context.Background())
		cancel(cause)
		return ctx
	}
	for _, search := range []struct {
		name        string
		ctx         context.Context
		ran, wanted int      // numbers of schedules; wanted is 0 if the test has set none
		want        []string // the warnings
	}{
		{"all ran", context.Background(), 100, 100, nil},
		{"all ran in the last moment", ended(errTimeout), 100, 100, nil},
		{"no number was wanted", ended(errTimeout), 100, 0, nil},
		{"the test was cancelled", ended(errors.New("interrupt")), 7, 100, nil},
		{"too few ran", ended(errTimeout), 7, 100, []string{"7 of 100 schedules ran, and none failed, until the " +
			"time of go test -timeout was nearly over: run fewer (-sim.seeds, Options.For), or raise -timeout\n"}},
	} {
		require.Equal(t, search.want, timeoutFailures(search.ctx, search.ran, search.wanted), search.name)
	}
}

func TestASearchEndsBeforeTheTestDoes(t *testing.T) {
	ctx, cancel := searchContext(t)
	defer cancel()
	end, limited := ctx.Deadline()
	deadline, timed := t.Deadline()
	require.Equal(t, timed, limited)
	if timed {
		require.True(t, end.Before(deadline))
		require.True(t, end.After(deadline.Add(-time.Minute-time.Second)))
	}
}
