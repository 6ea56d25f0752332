package nodes

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/overlay"
)

func TestAProcessIsGivenOnlyItsOwnDelays(t *testing.T) {
	all := []overlay.Delay{{Goroutine: 0x01000007}, {Goroutine: 0xff000001}, {Goroutine: 0x01ffffff, Point: 2}}
	require.Equal(t, []overlay.Delay{all[0], all[2]}, tagged(all, 1))
	require.Equal(t, []overlay.Delay{all[1]}, tagged(all, maxTag))
	require.Empty(t, tagged(all, 2))
}
