package stats

import (
	"math"
	"testing"
	"time"

	"github.com/DataDog/sketches-go/ddsketch/mapping"
	"github.com/stretchr/testify/require"
)

// Nodes of earlier releases compute their bins with Datadog's sketches-go, so the mappings must agree.
func TestBinsEqualTheMappingOfTheLibrary(t *testing.T) {
	if fusesProducts(1 + 0x1p-30) {
		t.Skip("the library rounds differently where the compiler fuses multiplication and addition")
	}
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

//go:noinline
func fusesProducts(x float64) bool { return x*x-1 == math.FMA(x, x, -1) }

func TestBinsAreTheSameOnEveryProcessor(t *testing.T) {
	var checksum uint64
	for bin := range MaxBins {
		lowerBound := time.Duration(valueOf(bin) / (1 + RelativeError))
		checksum = 31*checksum + math.Float64bits(valueOf(bin)) + uint64(binOf(max(1, lowerBound)))
	}
	require.Equal(t, uint64(0x4256cd675c807fc7), checksum)
}
