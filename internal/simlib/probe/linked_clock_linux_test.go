//go:build amd64 || arm64

package probe

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// Code that reaches the runtime's clocks through go:linkname sees the virtual time of a synctest bubble.
func TestLinkedClocksFollowTheBubble(t *testing.T) {
	before := runtimeNanotime()
	require.NoError(t, redirectLinkedClocks())
	require.InDelta(t, before, runtimeNanotime(), float64(time.Hour), "the monotonic clock continues")
	synctest.Test(t, func(t *testing.T) {
		began := runtimeNanotime()
		time.Sleep(time.Hour + 7)
		sec, nsec, mono := runtimeNow()
		require.True(t, time.Unix(sec, int64(nsec)).Equal(time.Now()))
		require.EqualValues(t, time.Hour+7, mono-began)
	})
}
