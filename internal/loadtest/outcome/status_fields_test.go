package outcome

import (
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

func TestStatusJSONHasEveryFieldOfAStatus(t *testing.T) {
	// The JSON omits these fields, which only nodes and commands read.
	internal := []string{
		"Measured", "LedgerFailing", "Version", "Context", "Criteria", "Incident", "Interim", "StandsBy",
	}
	none, err := statusJSON(protocol.JobStatus{})
	require.NoError(t, err)
	status := reflect.TypeFor[protocol.JobStatus]()
	for i := range status.NumField() {
		var changed protocol.JobStatus
		field := reflect.ValueOf(&changed).Elem().Field(i)
		switch field.Kind() {
		case reflect.Pointer:
			field.Set(reflect.New(field.Type().Elem()))
			if changed.Requests != nil {
				changed.Requests.Counts.OK = 1
			}
		case reflect.String:
			field.SetString("text")
		case reflect.Slice:
			field.Set(reflect.MakeSlice(field.Type(), 1, 1))
		case reflect.Struct:
			field.Set(reflect.ValueOf(stats.Counts{OK: 1}))
		case reflect.Int64:
			field.SetInt(1_000_000_000)
		default:
			field.Set(reflect.ValueOf(1).Convert(field.Type()))
		}
		if changed.PlannedRequests > 0 { // only workflows with iterations set this field
			changed.Requests = &stats.Requests{}
		}
		if changed.Causes != nil {
			changed.Causes[0].Count = 1
		}
		text, err := statusJSON(changed)
		require.NoError(t, err)
		name := status.Field(i).Name
		if slices.Contains(internal, name) {
			require.Equal(t, string(none), string(text), "%s is not internal: remove it from the list", name)
			continue
		}
		require.NotEqual(t, string(none), string(text), "StatusJSON lacks %s", name)
	}
}

func TestStateLineDoesNotRepeatTheStateFromTheMessage(t *testing.T) {
	status := protocol.JobStatus{Job: "j1", State: protocol.JobCancelled, Message: "cancelled: interrupted"}
	require.Equal(t, "job j1 CANCELLED: interrupted", State(status))
	status.State = protocol.JobRunning
	require.Equal(t, "job j1 RUNNING: cancelled: interrupted", State(status))
}

func TestAJobWithoutARunningWorkflowIsNotPaused(t *testing.T) {
	status := protocol.JobStatus{
		State: protocol.JobRunning, Workflows: []protocol.WorkflowStatus{{Name: "a"}},
		Changes: []protocol.WorkflowChange{{Workflow: "a", Change: load.Change{Action: load.Pause}}},
	}
	require.False(t, Paused(status))
	status.Workflows[0].State = protocol.WorkflowRunning
	require.True(t, Paused(status))
}
