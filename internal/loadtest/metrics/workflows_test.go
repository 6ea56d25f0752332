package metrics

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// scrapeParts returns the Prometheus metrics for the parts of jobs: their workflows and steps.
func scrapeParts(t *testing.T, jobs ...gate.JobReport) string {
	answer := httptest.NewRecorder()
	Handler(Node{name: "g", collect: func(emit func(prometheus.Metric)) { workflowAndStepMetrics(jobs, emit) }}).
		ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	require.Equal(t, http.StatusOK, answer.Code, answer.Body)
	return answer.Body.String()
}

func TestWorkflowsAndStepsAreSummedOverDatacentersAndHaveTheirTags(t *testing.T) {
	job := gate.JobReport{Name: "shop", Status: protocol.JobStatus{Job: "j1"}, Workflows: []protocol.WorkflowSpec{
		{Name: "idle"},
		{
			Name: "buy", Tags: []load.Tag{{Name: "team", Value: "a"}, {Name: "cost-centre", Value: "7"}},
			Target: load.Target{Iteration: &load.Iteration{Steps: []load.Step{
				{Name: "pay", Tags: []load.Tag{{Name: "team", Value: "b\xe9"}}}, {Name: "later"},
			}}},
		},
	}}
	for i, took := range []time.Duration{4 * time.Millisecond, 40 * time.Millisecond} {
		step := stats.Step{Name: "pay", Counts: stats.Counts{OK: 1}}
		step.Service.Add(took)
		requests := &stats.Requests{Counts: stats.Counts{OK: 1, Failed: 2}}
		requests.Measures.Latency.Add(took)
		job.Totals = append(job.Totals, stats.Total{
			Datacenter: fmt.Sprint("dc-", i), Workflow: "buy",
			Tally: stats.Tally{Counts: stats.Counts{OK: 100}, Steps: stats.Steps{step}, Requests: requests},
		})
	}
	const (
		buy = `tag_cost_centre="7",tag_team="a",workflow="buy"`
		pay = `step="pay",tag_cost_centre="7",tag_team="b\\xe9",workflow="buy"`
		ids = `{job="j1",name="shop",node="g",`
	)
	text := scrapeParts(t, job)
	for _, line := range []string{
		`windtunnel_workflow_requests_total` + ids + `outcome="ok",` + buy + `} 2`,
		`windtunnel_workflow_requests_total` + ids + `outcome="failed",` + buy + `} 4`,
		`windtunnel_workflow_requests_total` + ids + `outcome="ok",workflow="idle"} 0`,
		`windtunnel_workflow_response_time_seconds_count` + ids + buy + `} 2`,
		`windtunnel_step_requests_total` + ids + `outcome="ok",` + pay + `} 2`,
		`windtunnel_step_requests_total` + ids + `outcome="ok",step="later",` + buy + `} 0`,
		`windtunnel_step_response_time_seconds_bucket` + ids + pay + `,le="0.003"} 0`,
		`windtunnel_step_response_time_seconds_bucket` + ids + pay + `,le="0.03"} 1`,
		`windtunnel_step_response_time_seconds_bucket` + ids + pay + `,le="0.05"} 2`,
		`windtunnel_gate_workflows_and_steps_left_out{node="g"} 0`,
	} {
		require.Contains(t, text, line+"\n")
	}
}

func TestWorkflowsOfTheOldestJobsAreLeftOut(t *testing.T) {
	jobs := make([]gate.JobReport, maxParts+1)
	for i := range jobs {
		jobs[i].Status.Job, jobs[i].Workflows = fmt.Sprint("j", i), []protocol.WorkflowSpec{{Name: "a"}}
	}
	text := scrapeParts(t, jobs...)
	require.Contains(t, text, `job="j1"`)
	require.NotContains(t, text, `job="j0"`)
	require.Contains(t, text, `windtunnel_gate_workflows_and_steps_left_out{node="g"} 1`)
}
