package ops

import (
	"reflect"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// await stops waiting for a call that blocks, but the call may still return later. If it then shared memory with later
// calls, such as the values that the caller owns, the race detector would report a race in this package as a finding.
func TestACallThatReturnsLateSharesNothingWithLaterCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		items := make(chan *int)
		take := Named("Take", func(items chan *int) *int { return <-items })
		c := newChecker(t, func() chan *int { return items }, []any{take})
		require.NoError(t, c.validate("", 0))
		r := c.newRun(program.Program{Before: []program.Call{{Operation: "Take"}}})
		// A caller makes calls, and owns the values that they return.
		taker := &caller{run: r, subject: reflect.ValueOf(items)}
		r.await(taker, 0)
		items <- new(int)
		synctest.Wait()
		require.Empty(t, taker.owned)
	})
}
