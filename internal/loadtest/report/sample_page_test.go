package report_test

import (
	"flag"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

var samplePage = flag.String("sample-page", "", "write the report of a sample result to this file, for the manual")

// internal/dev/pictures takes the manual's screenshot of this page.
func TestTheSamplePageIsThatOfACurrentResult(t *testing.T) {
	d := sample()
	for i := range d.Workflows {
		d.Workflows[i].Steps = nil // those of the sample are counted as by an older version
	}
	page := written(t, d)
	require.NotContains(t, page, "An older version")
	if *samplePage != "" {
		require.NoError(t, os.WriteFile(*samplePage, []byte(page), 0o644))
	}
}
