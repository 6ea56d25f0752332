package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

// The ticks are the multiples of control.Beat since the run began. Clients wait for them so that their requests
// overlap.
func TestClientsSendTheirRequestsShortlyAfterACommonTick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(runBegan))
		for range 1000 {
			time.Sleep(40 * time.Millisecond) // a request
			pause := client{maxPause: maxThinkTime}.drawPause()
			time.Sleep(pause)
			require.LessOrEqual(t, pause, maxThinkTime)
			require.Less(t, sinceRunBegan()%control.Beat, 32*time.Millisecond)
		}
	})
}
