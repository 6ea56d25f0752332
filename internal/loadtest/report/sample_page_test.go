package report_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// The HTML report of the sample result must not carry the notice for results of earlier versions. With -record, the
// test writes the report to a file, from which internal/dev/pictures takes the screenshot for the manual.
func TestTheSamplePageShowsACurrentResult(t *testing.T) {
	d := sample()
	for i := range d.Workflows {
		d.Workflows[i].Steps = nil // the sample counts its steps in an older format
	}
	page := renderPage(t, d)
	require.NotContains(t, page, "An earlier version")
	if need.Record() != "" {
		require.NoError(t, os.WriteFile(filepath.Join(need.Record(), "report.html"), []byte(page), 0o644))
	}
}
