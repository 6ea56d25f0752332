package compare

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// The confidence interval of a high quantile is asymmetric: a few more slow requests would raise the quantile far. The
// interval of the change between two results must be asymmetric, too.
func TestSkewedIntervalsKeepTheirSides(t *testing.T) {
	p99 := func(value, low, high float64) *results.Document {
		return &results.Document{Latency: results.Quantiles{
			P99: &value, Intervals: map[string][]float64{"p99": {low, high}},
		}}
	}
	change := func(a, b *results.Document) *Change {
		for _, l := range Of(a, b).Lines {
			if l.Figure == "p99" {
				return l.Change
			}
		}
		return nil
	}
	mayBeHigher, exact := p99(100, 100, 200), p99(100, 100, 100)
	faster := change(mayBeHigher, exact)
	require.InDelta(t, -0.5, *faster.Low, 1e-9, "the first may have been 200")
	require.InDelta(t, 0, *faster.High, 1e-9)
	slower := change(exact, mayBeHigher)
	require.InDelta(t, 0, *slower.Low, 1e-9)
	require.InDelta(t, 1, *slower.High, 1e-9, "the second may have been 200")
}
