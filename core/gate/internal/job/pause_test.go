package job

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
)

// A user pauses the job after its first workflow has ended. The next workflow starts paused, also after a restart of
// the gate, unless the user has resumed. The numbers 7 and 8 are idempotency keys.
func TestAPauseBetweenWorkflowsHoldsForTheNextOne(t *testing.T) {
	for _, isResumed := range []bool{false, true} {
		// b is a test fixture with a running job. b.step passes one event to the job, and b.stepAndTick passes several
		// events and then a tick.
		b := runningJob(t, func(p *Plan) {
			w := p.Spec.Workflows[0]
			w.Name, w.After = "later", []string{"wf"}
			p.Spec.Workflows = append(p.Spec.Workflows, w)
		})
		b.stepAndTick(b.nextEntry(true), Request{b.result(protocol.EndCompleted)}) // the first workflow ends
		require.NoError(t, b.step(changeEvent(pause, 7)).Err)
		b.restart()
		if isResumed {
			require.NoError(t, b.step(changeEvent(resume, 8)).Err)
		}
		require.NoError(t, b.step(changeEvent(pause, 7)).Err, "a repeated pause request is accepted")
		// The gate dispatches the next workflow (Turn), and the manager responds with how it has split the load.
		b.stepAndTick(Turn{Share{"later", "dc"}}, b.split())
		require.True(t, b.workflows[1].isOpened())
		require.Equal(t, !isResumed, b.workflows[1].spec.Plan.Paused())
	}
}
