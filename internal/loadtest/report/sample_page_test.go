package report_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// internal/dev/pictures takes the manual's screenshot of this page.
func TestTheSamplePageShowsACurrentResult(t *testing.T) {
	d := sample()
	for i := range d.Workflows {
		d.Workflows[i].Steps = nil // the sample counts its steps in an older format
	}
	page := written(t, d)
	require.NotContains(t, page, "An earlier version")
	if need.Record() != "" {
		require.NoError(t, os.WriteFile(filepath.Join(need.Record(), "report.html"), []byte(page), 0o644))
	}
}
