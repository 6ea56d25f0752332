package worker

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// The reasons for which an attempt may send no more requests. The part of its plan that it then leaves unsent is called
// its remainder.
var (
	errCutOff   = errors.New("no manager responded for too long")
	errNoGate   = errors.New("no gate responded")
	errDeadline = errors.New("the job's deadline passed")
	errShutdown = errors.New("it was asked to stop")
)

// attempt is one attempt of a shard that this worker runs. Its engine sends the load, in a task of its own. The streams
// task (Worker.streamsLoop) owns the attempt; the engine's task uses only the tally, the provided values, the changes,
// mayRelease and the context.
type attempt struct {
	worker          *Worker
	run             protocol.Run
	outbox          *stats.Outbox // holds the entries until the gate acknowledges them
	windows         stats.Config
	planClock       planClock     // a monotonic clock that also counts the time for which the machine was suspended
	clock           stats.Clock   // the job's clock; it takes instants of planClock
	clockAhead      time.Duration // how far the wall clock was ahead of the job's clock
	tally           load.Tally    // where the engine records its requests
	recorded        stats.Tally   // recorded since the last call of drainTally; empty in between
	inFlight        inFlight      // estimates how long the requests in flight have waited
	soFar           soFar         // all that the attempt has measured so far
	window          int64         // the window of the last call of drainTally
	hasSteps        bool          // its engine has recorded steps, or requests of iterations
	hasExtraTallies bool          // its entries may have stats.Entry.Measured or stats.Entry.Waiting
	hasFailures     bool          // it has recorded failures with their replies
	deadline        atomic.Int64  // core.Instant
	began           core.Instant
	lease           *lease   // allows the attempt to send load while the manager acknowledges heartbeats
	provided        provided // values from responses, for later workflows
	changes         changes  // changes of the plan while it runs, such as a new rate or a pause
	users           users    // the progress of its virtual users, if the plan has a fixed number of users
	cancel          context.CancelFunc
	callContext     context.Context // ends when the attempt is forgotten; calls about it then end, too
	forget          context.CancelFunc

	state  attemptState
	stream streamState
	cause  error // why its engine was requested to stop, if that leaves a remainder

	// The fields below are set when the engine has ended.
	endedAt   core.Instant
	end       protocol.EndState
	err       error
	remainder bool            // a successor may run the remainder of the plan: the last entry is not final
	counted   stats.Statement // everything the engine did
}

// start begins an attempt, or returns why it cannot run. Its engine runs in its own task.
func (w *Worker) start(run protocol.Run, lease *lease) error {
	engine := w.config.engine(run.Engine)
	if engine == nil {
		return fmt.Errorf("no engine %q", run.Engine)
	}
	now := w.env.Now()
	assignment := load.Assignment{
		Stream: run.Stream, Plan: run.Plan, Target: run.Target, Start: now, From: run.Elapsed,
		MaxInFlight: w.config.MaxInFlight, Drain: w.config.Drain, Ahead: run.Ahead,
	}
	if err := assignment.Validate(); err != nil {
		return err
	}
	clock, ahead := w.roundTrips.Bounds(run.Clock, now).Correct(stats.At(w.env.Wall()), now, run.Windows.DriftTolerance)
	if ahead.Abs() >= jobclock.MinReported {
		w.env.Log().Warn("this machine's clock is "+jobclock.Describe(ahead), "job", run.Stream.Job)
	}
	config := stats.DefaultOutboxConfig(run.Stream, run.Windows)
	// With a Measure rule, the entries count the requests of the warm-up separately (Divided).
	config.Divided = run.Measure != nil
	config.Memory = maxBuffered
	config.Sent, config.Unsent, config.ResendAfter = w.config.Buffer, w.config.Buffer, w.config.Resend
	outbox, err := stats.NewOutbox(config, clock, time.Duration(now))
	if err != nil {
		return err
	}
	ctx, cancel := w.env.WithCancel(w.ctx)
	a := &attempt{
		worker: w, run: run, outbox: outbox, windows: run.Windows, clock: clock, clockAhead: ahead,
		window: run.Windows.Index(clock.At(time.Duration(now))), began: now, lease: lease, cancel: cancel,
	}
	a.planClock.Env = w.env
	a.tally.Expect(run.Target) // registers the steps that are counted separately
	if config.Divided {
		a.tally.Now, a.tally.WarmUpEnd = a.planClock.Now, now.Add(run.Measure.WarmUp-run.Elapsed)
		a.inFlight.at, a.inFlight.warmedUp = now, now >= a.tally.WarmUpEnd
	}
	a.callContext, a.forget = w.env.WithCancel(w.ctx)
	a.deadline.Store(int64(now.Add(run.Deadline)))
	a.changes.offer(run.Plan.Changes)
	assignment.Gate, assignment.Provided, assignment.Changes = a.mayRelease, a.provide, a.followChanges
	a.watchUsers(&assignment)
	w.attempts = append(w.attempts, a)
	if w.level == backpressure.Reject {
		w.logLevel(a)
	}
	w.rules.started(a)
	w.env.Note(fact.LoadAccepted{
		Stream: run.Stream, Worker: w.config.Name, Planned: run.Plan.Rest(run.Elapsed), Cores: run.Cores,
		Of: w.config.Cores, // the worker's total number of cores
	})
	w.env.Go("attempt/"+run.Stream.String(), func() {
		err := engine.Run(ctx, &a.planClock, assignment, run.Target.WithoutSecrets(&a.tally))
		w.commands.MustDo(func() { a.finish(err) }) // must not be lost: nothing else would make the last entry
	})
	return nil
}

func (a *attempt) provide(v load.Value) {
	if !a.provided.add(v) {
		a.worker.counters.valuesDropped.Add(1)
	}
}

// mayRelease returns an error if the engine must not send requests now. The engine calls it in the same step in which
// it sends them. Once the lease has ended, the manager may have declared the worker dead, so the worker must not send
// what a successor may already be sending.
func (a *attempt) mayRelease() error {
	now := a.worker.env.Now()
	switch {
	case !a.worker.leases.holds(a.lease, now):
		return a.lease.cause()
	case int64(now) >= a.deadline.Load():
		return errDeadline
	}
	return nil
}

// extend moves the deadline, but never to an earlier time.
func (a *attempt) extend(deadline core.Instant) {
	a.deadline.Store(max(a.deadline.Load(), int64(deadline)))
}

// stop ends the load; requests in flight get the drain time. A non-nil cause means that a successor may continue.
func (a *attempt) stop(why string, cause error) {
	if a.state == stateRunning {
		a.worker.env.Note(fact.StopReached{Stream: a.run.Stream, Why: why})
		a.moveTo(stateStopping)
		a.cause = cause
		a.cancel()
	}
}

// finish makes the last entry once the engine has returned. The entry is either final and accounts for the whole plan,
// or leaves the remainder to a successor. Only the streams task calls it.
func (a *attempt) finish(err error) {
	endedAt := a.worker.env.Now()
	now := time.Duration(a.planClock.at(endedAt))
	a.cancel()
	a.worker.leases.release(a.lease)
	a.drainTally(core.Instant(now))
	if errors.Is(err, context.Canceled) && a.cause != nil {
		err = a.cause
	}
	a.counted, a.err = a.outbox.Statement(), err
	a.end, a.remainder = outcomeOf(err)
	if a.end == protocol.EndCutOff {
		a.worker.counters.attemptsCutOff.Add(1)
	}
	plan, planned := a.followedPlan()
	left := planned - min(planned, a.counted.Cumulative.Planned())
	// isRepaced means that the rate of an open-model plan has changed. An Uncounted plan has no fixed number of
	// arrivals. For both, the remaining time decides whether anything is left.
	hasRest, isRepaced := left > 0, plan.Changed() && !plan.Closed
	if plan.Uncounted() || isRepaced {
		hasRest = plan.HasRest(a.run.Elapsed + core.Instant(now).Sub(a.began))
	}
	isCutOff := err == nil || a.remainder // Without an error, only a late plan change leaves arrivals unsent.
	a.remainder = a.remainder && hasRest
	if a.remainder {
		a.leaveRemainder(core.Instant(now))
	} else {
		why := stats.Cancelled
		if isRepaced && isCutOff { // The plan's time is over, and the unsent arrivals were not cancelled.
			// displaced counts the arrivals that were missed because the engine learned of a change late.
			why, left = stats.CutOff, left+a.changes.displaced(plan)
		}
		_ = a.outbox.Skip(now, why, left) // cannot fail: left is part of the plan
		a.outbox.Advance(planned)
		a.outbox.Finish(now)
	}
	a.endedAt = endedAt
	a.moveTo(stateDraining)
	a.worker.rules.finished(a)
	a.worker.env.Note(fact.LoadEnded{
		Stream: a.run.Stream, State: a.end, Cumulative: a.outbox.Statement().Cumulative, Rest: a.remainder,
	})
	if err != nil {
		a.worker.env.Log().Info("attempt ended early", "stream", a.run.Stream.String(), "error",
			a.run.Target.Hide(err.Error()))
	}
	if !a.remainder {
		a.reportEnd()
	}
	if a.stream.isClosed() {
		a.reportCounts()
	}
}

// outcomeOf translates an engine's error. rest reports whether another worker may run the remainder.
func outcomeOf(err error) (state protocol.EndState, rest bool) {
	switch {
	case err == nil:
		return protocol.EndCompleted, false
	case errors.Is(err, errCutOff), errors.Is(err, errNoGate):
		return protocol.EndCutOff, true
	case errors.Is(err, errShutdown):
		return protocol.EndLeft, true
	case errors.Is(err, errDeadline), errors.Is(err, context.Canceled):
		return protocol.EndStopped, false
	default:
		return protocol.EndFailed, false
	}
}

// drainTally moves what the engine has recorded since the last call into the outbox. The first call in a new window
// attributes these counts to the previous window. now is an instant of planClock.
func (a *attempt) drainTally(now core.Instant) {
	defer a.recorded.Reset()                  // Reset keeps its memory
	a.outbox.Follow(a.planProgress(now))      // the next entries report this progress
	position, _ := a.tally.Drain(&a.recorded) // position is the number of arrivals that are due so far
	a.hasSteps = a.hasSteps || a.recorded.HasIterations()
	// Skip workloads that are Go functions: they record a request only when the next starts, so a pause would look like
	// a hang.
	if a.run.Measure != nil && !strings.HasPrefix(a.run.Engine, load.FunctionPrefix) {
		iterates := a.run.Target.Iteration != nil && len(a.run.Target.Iteration.Steps) > 0
		a.recorded.Waiting = a.inFlight.update(now, a.tally.WarmUpEnd, &a.recorded, position, iterates)
	}
	a.worker.rules.drained(a, &a.recorded)
	if a.run.Measure != nil {
		a.soFar.add(&a.recorded)
	}
	a.hasExtraTallies = a.hasExtraTallies || a.recorded.Measured != nil || a.recorded.Waiting != nil
	for i := range a.recorded.Failures {
		a.hasFailures = true
		failure := &a.recorded.Failures[i]
		failure.At = a.clock.At(time.Duration(failure.At)) // a tally has only the monotonic clock
	}
	a.worker.requests.add(a.recorded.InRequests().Counts)
	at := a.clock.At(time.Duration(now))
	if k := a.windows.Index(at); k > a.window {
		a.window = k
		now = now.Add(a.windows.Start(k).Sub(at) - 1)
	}
	if err := a.outbox.Absorb(time.Duration(now), &a.recorded); err != nil {
		a.worker.env.Log().Error("counts do not fit", "stream", a.run.Stream.String(), "error", err)
	}
	a.outbox.Advance(position)
}

// untilWindowEnds returns the time until the current window ends.
func (a *attempt) untilWindowEnds(now core.Instant) time.Duration {
	at := a.clock.At(time.Duration(a.planClock.at(now)))
	return a.windows.End(a.windows.Index(at)).Sub(at)
}
