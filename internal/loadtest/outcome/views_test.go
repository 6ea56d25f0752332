package outcome

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// An iteration that was not sent counts as one unsent request for each of its steps, in every part of the result: the
// totals, the workflow, the datacenter and the summary.
func TestViewsCountAnUnsentIterationWithAllItsSteps(t *testing.T) {
	var tally stats.Tally
	for range 10 {
		for _, step := range []string{"login", "browse", "pay"} {
			tally.Step(step, stats.Sample{})
			tally.Request(stats.Sample{})
		}
		tally.Sent(stats.Sample{})
	}
	tally.NotSent(stats.Cancelled, 20)
	w := protocol.WorkflowResult{
		Workflow:    "buy",
		Datacenters: []protocol.DatacenterEnd{{Datacenter: "dc", Totals: tally.Counts}},
	}
	w.Count("dc", &tally)
	r := &protocol.JobResult{State: protocol.JobCancelled, Planned: 50, Workflows: []protocol.WorkflowResult{w}}
	// Books compares the planned arrivals with what was counted (Applied), in total and in a line for each shard.
	r.Books.Sum = stats.Line{Planned: 50, Applied: tally.Counts, WorkerLost: 20}
	r.Books.Lines = []stats.Line{{Workflow: "buy", Planned: 50, Applied: tally.Counts, WorkerLost: 20}}
	d := (&Ending{Result: r}).Document()
	require.Equal(t, []uint64{150, 30, 60, 60},
		[]uint64{d.Planned, d.Requests, d.NotSent["cancelled"], d.NotSent["worker_lost"]})
	require.EqualValues(t, 60, d.Workflows[0].NotSent["cancelled"])
	require.EqualValues(t, 60, d.Workflows[0].Datacenters[0].NotSent["cancelled"])
	require.EqualValues(t, 20, d.Iterations.NotSent["cancelled"])
	require.Contains(t, Summary(d, false), "not sent         120 (80% of the plan)")
}

// A client that only follows a job learns from the reason of the cancellation that a threshold has aborted the job. It
// gives the same verdict as the client that has aborted it.
func TestOtherClientsRecognizeAnAbort(t *testing.T) {
	set, err := jobfile.ThresholdsOf([]string{"wf"}, nil, []string{"p50 < 1ms or abort", "p99 < 1ms"})
	require.NoError(t, err)
	crossed := &results.Threshold{Name: "p50", Limit: "< 1ms", Seen: "48ms"}
	// ByInterim says that interim totals have crossed the threshold. Unguarded says that the job was cancelled because
	// its thresholds with "or abort" could not be checked.
	for reason, want := range map[string]Ending{
		AbortReason(crossed, false):     {Aborted: crossed},
		AbortReason(crossed, true):      {Aborted: crossed, ByInterim: true},
		Unguarded + ": no gate has led": {Unguarded: true},
		"p99 is 96ms, must be < 1ms":    {}, // This threshold has no "or abort".
		"interrupted":                   {},
	} {
		judged := func(e Ending) *results.Document {
			// Course is the job's time series.
			e.Result, e.Course = result(protocol.JobCancelled), series.New(series.Config{})
			e.Result.Message = "cancelled: " + reason
			e.Judge(set)
			return e.Document()
		}
		crossed.Crossed = true
		own, other := judged(want), judged(Ending{})
		require.Equal(t, want.Aborted == nil && !want.Unguarded, other.ExitCode == exitcode.Cancelled, reason)
		require.Equal(t, own.ExitCode, other.ExitCode, reason)
		require.Equal(t, own.Reason, other.Reason)
	}
}

func TestACancellationInTheWarmUpCrossesNoThreshold(t *testing.T) {
	set, err := jobfile.ThresholdsOf([]string{"wf"}, nil, []string{"p95 < 400ms"})
	require.NoError(t, err)
	set.WarmUp = time.Minute
	e := Ending{Result: &protocol.JobResult{State: protocol.JobCancelled}, Course: series.New(series.Config{})}
	e.Judge(set)
	require.Regexp(t, `\? p95 < 400ms +nothing was measured after the warm-up +\(undecided: ended early\)`,
		e.printed(false))
}

func TestTheRunTimeExcludesTheTimeInTheQueue(t *testing.T) {
	e := Ending{Result: result(protocol.JobCompleted), Status: protocol.JobStatus{Waited: 6700 * time.Millisecond}}
	require.Contains(t, e.printed(false), "COMPLETED after 3.3s and 6.7s in the queue")
}
