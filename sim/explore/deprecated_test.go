package explore

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOldNamesGiveWhatTheNewOnesGive(t *testing.T) {
	r := Report{Scenario: "a", Runs: 3, Watermarks: []Highest{{Watermark: Watermark{Name: "queue", Value: 7}}}}
	require.Contains(t, r.TellWatermarks(), "queue 7")
	require.Contains(t, Guidance{Orders: 5}.Tell(), "5 orders of events")
	reports, demands := []Report{r}, []Demands{{Sometimes: []string{"a state"}}}
	require.Contains(t, TellDemands(reports, demands), "a state")
	require.Equal(t, DescribeRare(reports, []string{"a/b"}), TellRare(reports, []string{"a/b"}))
	_, requested, err := TwinRequested()
	require.NoError(t, err)
	require.False(t, requested)
}
