package transport

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
)

// A wait that ends early leaves its timer running. The next wait must end neither with that timer nor after its own
// time.
func TestAWaitIsNotAffectedByTheTimerOfAnEarlierWait(t *testing.T) {
	const second = time.Second
	for _, earlier := range []time.Duration{2 * second, 5 * second, maxLeftRunning + second, core.Forever} {
		for _, next := range []time.Duration{0, second / 2, second, 4 * second, 7 * second, time.Hour} {
			synctest.Test(t, func(t *testing.T) {
				s := newSignal(&Node{booted: time.Now()})
				time.AfterFunc(second, s.Notify)
				require.NoError(t, s.Wait(t.Context(), earlier))
				began := time.Now()
				require.ErrorIs(t, s.Wait(t.Context(), next), core.ErrElapsed)
				require.Equal(t, next, time.Since(began), "after a wait of at most %v", earlier)
			})
		}
	}
}
