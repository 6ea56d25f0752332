package report

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAListOfJobsCountsThoseThatWaitByThemselves(t *testing.T) {
	var page strings.Builder
	require.NoError(t, WriteJobs(&page, List{Jobs: []Job{
		{ID: "j1", State: "RUNNING"}, {ID: "j2", State: "QUEUED", Place: 1}, {ID: "j3", State: "COMPLETED"},
	}}))
	require.Contains(t, page.String(), ">1 running, 1 queued<")
	page.Reset()
	require.NoError(t, WriteJobs(&page, List{Jobs: []Job{{ID: "j1", State: "RUNNING"}}}))
	require.Contains(t, page.String(), ">1 running<")
}

func TestTheListOfAGateThatStandsBySaysWhoLeads(t *testing.T) {
	var page strings.Builder
	require.NoError(t, WriteJobs(&page, List{StandsBy: "the gate at g1:7400 leads"}))
	require.Contains(t, page.String(), "This gate stands by, and has no jobs: the gate at g1:7400 leads.")
	require.NotContains(t, page.String(), "No job yet")
}
