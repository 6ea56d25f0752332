package load_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/generate"
)

func TestRandomPausesHaveTheirMeanDeviationAndBounds(t *testing.T) {
	const draws = 4000
	for name, c := range map[string]struct {
		spread          load.Spread
		deviation       float64 // in seconds, around a mean of 10 s
		lowest, highest time.Duration
	}{
		"fixed":   {load.Spread{}, 0, 10 * time.Second, 10 * time.Second},
		"uniform": {load.Spread{Width: 2 * time.Second}, 2 / math.Sqrt(3), 8 * time.Second, 12 * time.Second},
		"normal":  {load.Spread{Width: 2 * time.Second, Normal: true}, 2, 0, 16 * time.Second},
	} {
		random := generate.NewSource("seed").Iteration(0)
		var sum, squares float64
		for range draws {
			pause := c.spread.Pause(10*time.Second, &random)
			require.True(t, c.lowest <= pause && pause <= c.highest, "%s: %v", name, pause)
			off := pause.Seconds() - 10
			sum, squares = sum+off, squares+off*off
		}
		require.InDelta(t, 0, sum/draws, c.deviation/10, name)
		require.InDelta(t, c.deviation, math.Sqrt(squares/draws), c.deviation/10, name)
	}
}

func TestANormalPauseIsNeverNegative(t *testing.T) {
	random, shortest := generate.NewSource("seed").Iteration(0), time.Hour
	for range 100 {
		shortest = min(shortest, load.Spread{Width: time.Minute, Normal: true}.Pause(time.Second, &random))
	}
	require.Zero(t, shortest)
}
