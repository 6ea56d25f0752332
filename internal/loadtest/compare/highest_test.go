package compare

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// A search here is a load test that looks for the highest rate that meets some criteria.
func TestTwoSearchesAreComparedByTheirHighestRates(t *testing.T) {
	search := func(rate, low, high float64) *results.Document {
		return &results.Document{
			Plan: []results.Plan{{Workflow: "a", Load: results.PerSecond(rate) + " for 10s"}},
			HighestRate: &results.HighestRate{
				Rate: rate, Low: low, High: &high, Unit: "requests", Criteria: "p99 < 1s",
			},
		}
	}
	before, after := search(200, 195, 205), search(150, 146, 155)
	require.Empty(t, Differences(before, after), "searches with equal criteria are comparable at different rates")
	c := Of(before, after)
	require.Contains(t, c.Text(), "highest_rate  200/s   150/s  -25.0%  -27.7 to -21.8%  worse")
	const limit = "highest_rate < -5%"
	require.Equal(t, Verdict{Exceeded: []string{limit + ": it is -25.0%"}}, verdictOf(t, c, limit))
	require.Zero(t, verdictOf(t, Of(before, search(185, 170, 200)), limit), "the intervals overlap")
	require.Contains(t, Of(after, before).Text(), "better")

	after.HighestRate.Criteria = "p99 < 2s"
	require.Equal(t, []string{"p99 < 1s had to hold, then p99 < 2s"}, Differences(before, after))
	require.Equal(t, []string{"only one of them looked for the highest rate"}, Differences(before, &results.Document{}))
}
