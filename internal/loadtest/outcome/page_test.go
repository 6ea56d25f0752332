package outcome

import (
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// The documentation must mention each JSON key of a result and of a status. The fixtures are chosen to have many
// optional fields.
func TestResultsPageNamesEveryField(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/results.md")
	require.NoError(t, err)
	e := Ending{
		Result: resultWithLostWorker(protocol.JobPartial), Status: statusWithSkip(),
		Thresholds: []results.Threshold{{}},
	}
	e.Result.Lost[0].Next = "w3"
	e.Started, e.Windtunnel = time.Unix(1, 0), "v1"
	e.Plan = Plan(protocol.JobSpec{Workflows: []protocol.WorkflowSpec{{
		Target: load.Target{Method: "GET", URL: "/"}, Plan: load.Plan{Rate: load.PerSecond(1), Duration: time.Second},
	}}})
	e.Course = seriesOf(6) // the job's time series, here of 6 seconds
	results, err := e.JSON()
	require.NoError(t, err)
	status, err := statusJSON(statusWithSkip())
	require.NoError(t, err)
	for _, key := range regexp.MustCompile(`"(\w+)":`).FindAllStringSubmatch(string(results)+string(status), -1) {
		require.Regexp(t, `\b`+key[1]+`\b`, string(page), "docs/reference/results.md does not explain it")
	}
}
