package stats

import (
	"math"
	"testing"
	"time"

	"github.com/DataDog/sketches-go/ddsketch/mapping"
	"github.com/stretchr/testify/require"
)

// Released nodes have their bins from the library.
func TestBinsEqualTheMappingOfTheLibrary(t *testing.T) {
	library, err := mapping.NewCubicallyInterpolatedMapping(RelativeError)
	require.NoError(t, err)
	durations := []time.Duration{math.MaxInt64}
	for bin := range MaxBins {
		require.Equal(t, library.Value(bin), valueOf(bin), "bin %d", bin)
		bound := time.Duration(library.LowerBound(bin))
		step := max(1, bound>>52) // between neighbouring values of a float64
		for offset := time.Duration(-3); offset <= 3; offset++ {
			durations = append(durations, max(1, bound+offset*step))
		}
	}
	for _, d := range durations {
		require.Equal(t, library.Index(float64(d)), binOf(d), "%d ns", d)
	}
}
