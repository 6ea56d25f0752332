package loadcmd

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
)

func TestALocalRunHasTheDatacentersThatItsThresholdsAreAbout(t *testing.T) {
	for text, want := range map[string][]string{
		"p99 < 1s":                  {"local"},
		"p99{datacenter:dc-a} < 1s": {"dc-a"},
	} {
		thresholds, err := jobfile.ThresholdsOf([]string{"a"}, nil, []string{text})
		require.NoError(t, err)
		require.Equal(t, want, localDatacenters(thresholds))
	}
}
