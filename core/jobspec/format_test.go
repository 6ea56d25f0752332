package jobspec_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/core/load"
)

func TestPausesAreFormattedAsInJobFiles(t *testing.T) {
	for want, spread := range map[string]load.Spread{
		"2m":        {},
		"1m..3m":    {Width: time.Minute},
		"0s..4m":    {Width: 2 * time.Minute},
		"2m+-500ms": {Width: 500 * time.Millisecond, Normal: true},
	} {
		require.Equal(t, want, jobspec.FormatPause(2*time.Minute, spread))
	}
}
