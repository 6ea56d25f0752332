package job

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
)

func TestVerdictOnAWorkflow(t *testing.T) {
	// whole returns a share whose datacenter has reported its complete result.
	whole := func(end protocol.EndState, attempts ...protocol.AttemptEnd) share {
		return share{whole: true, statement: statement{result: protocol.Result{State: end, Attempts: attempts}}}
	}
	open, refused := share{}, share{whyRefused: "no"} // an open share has no result yet
	// cut is a share whose load was stopped before the end of its plan.
	cut := whole(protocol.EndStopped, protocol.AttemptEnd{State: protocol.EndStopped})
	done, failed := whole(protocol.EndCompleted), whole(protocol.EndFailed)
	for _, c := range []struct {
		name    string
		shares  []share
		over    bool // the time to wait for results is up
		end     protocol.EndState
		decided bool
	}{
		// In the names, "in" means that a share's result has arrived.
		{"nothing in", []share{open, open}, false, protocol.EndUnknown, false},
		{"one is waited for", []share{done, open}, false, protocol.EndUnknown, false},
		{"one waited for, one refused", []share{refused, open}, false, protocol.EndUnknown, false},
		{"all completed", []share{done, done}, false, protocol.EndCompleted, true},
		// Lost shards show in the counts, but do not change the verdict.
		{"all in, one with lost shards", []share{done, whole(protocol.EndStopped)}, false,
			protocol.EndCompleted, true},
		{"one datacenter lost all its shards", []share{done, whole(protocol.EndLost)}, false,
			protocol.EndStopped, true},
		{"both lost all their shards", []share{whole(protocol.EndLost), whole(protocol.EndLost)}, false,
			protocol.EndFailed, true},
		{"all failed", []share{failed, failed}, false, protocol.EndFailed, true},
		{"one failed", []share{failed, done}, false, protocol.EndStopped, true},
		{"one refused", []share{refused, done}, false, protocol.EndStopped, true},
		{"all refused", []share{refused, refused}, false, protocol.EndLost, true},
		{"one refused, one failed", []share{refused, failed}, false, protocol.EndFailed, true},
		{"stopped early", []share{cut}, false, protocol.EndLost, true},
		{"one stopped early", []share{done, cut}, false, protocol.EndStopped, true},
		{"time is up, nothing in", []share{open, open}, true, protocol.EndLost, true},
		{"time is up, one in", []share{open, done}, true, protocol.EndStopped, true},
		{"time is up, all in", []share{done, done}, true, protocol.EndCompleted, true},
	} {
		end, decided := endOfWorkflow(c.shares, c.over)
		require.Equal(t, c.decided, decided, c.name)
		require.Equal(t, c.end, end, c.name)
	}
}

func TestStateOfAJobFromItsWorkflows(t *testing.T) {
	completed, failed := protocol.EndCompleted, protocol.EndFailed
	partly, lost := protocol.EndStopped, protocol.EndLost
	for _, c := range []struct {
		name string
		ends []protocol.EndState
		late bool // the workflows were decided because time was up
		want protocol.JobState
	}{
		{"all completed", []protocol.EndState{completed, completed}, false, protocol.JobCompleted},
		{"all completed in the last moment", []protocol.EndState{completed}, true, protocol.JobCompleted},
		{"one cut short", []protocol.EndState{completed, partly}, true, protocol.JobPartial},
		{"one failed", []protocol.EndState{completed, failed}, false, protocol.JobPartial},
		{"one lost", []protocol.EndState{completed, lost}, true, protocol.JobPartial},
		{"all failed", []protocol.EndState{failed, failed}, false, protocol.JobFailed},
		{"some were skipped", []protocol.EndState{completed, protocol.EndSkipped}, false,
			protocol.JobPartial},
		// The second workflow was skipped because the first has failed.
		{"one failed, and its dependent was skipped", []protocol.EndState{failed, protocol.EndSkipped}, false,
			protocol.JobFailed},
		{"nothing in time", []protocol.EndState{lost, lost}, true, protocol.JobTimeout},
		{"nothing could run", []protocol.EndState{lost}, false, protocol.JobFailed},
		{"failed, and nothing more in time", []protocol.EndState{failed, lost}, true, protocol.JobFailed},
	} {
		var workflows []workflow
		for _, end := range c.ends {
			workflows = append(workflows, workflow{end: end, timedOut: c.late})
		}
		got := jobStateOf(workflows)
		require.Equal(t, c.want, got, c.name)
		require.True(t, got.Terminal())
	}
}
