package invariant

import (
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
	loadtest "github.com/windtunnel/windtunnel/internal/loadtest/outcome"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/sim/check"
)

// Expected says which guarantees of the load test command still apply to a run, given its faults and the user's
// actions. With the zero value, the run must have a verdict (whether its thresholds hold) and a complete time series.
type Expected struct {
	MayLose       bool          // load or measurements may be lost, and the verdict with them
	Holes         bool          // requests may be missing in the time series
	WholeAfter    time.Duration // the series must have the requests that end after this time; 0: no such rule
	LateChange    bool          // a worker may apply a change of the plan late, and so send more or less than planned
	Stalls        bool          // a worker was paused for so long that the verdict may be lost
	Pauses        bool          // a worker was paused, which may explain why a threshold is crossed
	Delays        bool          // a task of a worker may be delayed for long enough to count as a stall
	Waits         bool          // some load may start late, which may explain a low rate
	LateStart     time.Duration // how late a plan may start after the gate opens it; its changes are equally late
	MayMissResult bool          // an outage may keep the result of a cancelled job from the command

	Stops   []Stop
	Blocked []Period // when requests to stop the load may not arrive, sorted by From

	Ahead map[string]time.Duration // by worker: how far its wall clock is ahead of the gate's, if that is constant
}

// Period is a span of the World's time.
type Period struct{ From, Until time.Duration }

// Stop is a user's interrupt or cancellation of a job, or a confirmed pause that is never resumed.
type Stop struct {
	Job     string
	At      time.Duration
	IsPause bool
}

// exit is how a run of the command has ended.
type exit struct {
	*Expected
	file     *generate.JobFile
	job      string
	document *results.Document
	abort    *results.Threshold // nil unless a threshold has aborted the job
	totals   *measured.Totals   // nil without a result
	at       time.Duration
	cause    protocol.CancelCause
}

func (x *exit) isAbortedBy(t *results.Threshold) bool {
	return x.abort != nil && t.Condition() == x.abort.Condition()
}

// Exited records the end of a run of the command. expected is read at the end of the simulation.
func (a *Audit) Exited(file *generate.JobFile, job string, end *loadtest.Ending, expected *Expected) {
	x := exit{
		expected, file, job, end.Document(), end.Aborted, end.Result.Measured, a.World.Now(), end.Result.Cancelled,
	}
	a.exits = append(a.exits, x)
}

// describe logs the job file, the result's accounting and the reason for the exit code, for the report of a failure.
func (x *exit) describe(run *check.Run) {
	d, f := x.document, x.file
	for _, p := range d.Plan {
		run.Logf("workflow %s: %s", p.Workflow, p.Load)
	}
	run.Logf("warm-up %v, window %v, %d steps, send_lag_p99 %v, limits %v, accept_lost %v, thresholds %v", f.WarmUp,
		f.Window, len(f.Steps), f.MaxDelay, f.Limits, f.Settings.AcceptLost, f.Thresholds)
	run.Logf("accounting: %+v", d.Accounting())
	run.Logf("exit code %d: %s", d.ExitCode, d.Reason)
}
