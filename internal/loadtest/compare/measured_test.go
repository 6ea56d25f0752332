package compare

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// afterColdStart returns a result whose warm-up is much slower than its measured requests.
func afterColdStart(p95 float64) *results.Document {
	return &results.Document{
		WarmUpMS: 5000, Latency: results.Quantiles{P95: new(1500.0)},
		Measured: &results.Measured{
			Latency: results.Quantiles{P95: &p95, Intervals: map[string][]float64{"p95": {p95 - 5, p95 + 5}}},
		},
	}
}

func TestASlowWarmUpDoesNotHideALatencyRegression(t *testing.T) {
	before, after := afterColdStart(123), afterColdStart(543)
	require.Len(t, verdictOf(t, Of(before, after), "p95 > +10%").Exceeded, 1)
	note, undecided := Note(before, after)
	require.Contains(t, note, "The warm-up of 5s is left out")
	require.False(t, undecided)

	before.Measured = nil // as an earlier version has written it
	require.NotContains(t, Of(before, after).Text(), "543")
	_, undecided = Note(before, after)
	require.True(t, undecided)
}
