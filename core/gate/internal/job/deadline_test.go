package job

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/gate/internal/accounting"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// In one datacenter the last iterations may have failed at once, while they go on in the others.
func TestResultsAreWaitedForUntilTheLastIterationsCanHaveEnded(t *testing.T) {
	j := &Job{spec: &protocol.JobSpec{Deadline: time.Hour, ResultWait: 30 * time.Second}}
	j.accounting = &accounting.Accounting{}
	j.countdown.start(0)
	w := &workflow{phase: phaseCompleting, firstWholeAt: stats.Time(time.Minute), spec: &protocol.WorkflowSpec{}}
	w.spec.Plan.Duration, w.spec.Target.Timeout = time.Minute, 5*time.Minute
	require.Equal(t, stats.Time(90*time.Second), j.giveUpAt(w))
	w.spec.Target.Iteration = &load.Iteration{}
	require.Equal(t, stats.Time(390*time.Second), j.giveUpAt(w))
	j.restoredAt = stats.Time(10 * time.Minute)
	require.Equal(t, stats.Time(630*time.Second), j.giveUpAt(w), "no result could arrive while there was no gate")
}

// While nothing arrives, a job rarely checks progress. How long a workflow may go without it counts from the end of
// REJECT, not from the last check before that.
func TestProgressIsWithheldUntilRejectFalls(t *testing.T) {
	b := running(t, func(p *Plan) { p.Spec.Stuck, p.Spec.Deadline = time.Minute, time.Hour })
	b.world.Level = backpressure.Reject
	b.settle()
	b.world.Level = backpressure.Batch
	b.wait(10 * time.Minute)
	b.wait(time.Minute)
	require.Equal(t, protocol.JobRunning, b.state)
	b.wait(time.Second) // the timeout of a request
	require.Contains(t, b.message, "stuck")
}
