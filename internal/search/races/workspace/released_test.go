package workspace

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/races/journey"
)

// The IDs of steps are part of the keys of findings.
func TestARecordedJourneyOfTheReleasedVersionKeepsItsSteps(t *testing.T) {
	t.Setenv("PASSWORD", "example-password")
	journeys, err := ReadJourneys(journey.Settings{File: "../../../../testdata/released/78240dc7/journey.yaml"})
	require.NoError(t, err)
	require.Len(t, journeys, 1)
	var ids []string
	for _, step := range journeys[0].Steps {
		ids = append(ids, step.ID)
	}
	require.Equal(t, []string{"post-login", "post-orders", "post-orders-pay", "post-orders-cancel"}, ids)
	require.Len(t, journeys[0].Secrets, 1)
}
