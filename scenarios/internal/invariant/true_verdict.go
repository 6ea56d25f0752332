package invariant

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/compare"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// trueVerdict compares the exit code of a run with what the target has received. A pass means that each threshold holds
// there, and a failure that one is crossed. Any other code needs a fault that can cost measurements, or a user's stop.
type trueVerdict struct {
	audit       *Audit
	firstWindow map[string]int64 // by job, including the entries that came too late for the series
}

// Name implements check.Invariant.
func (c *trueVerdict) Name() string { return TrueVerdict }

// Observe implements check.Invariant.
func (c *trueVerdict) Observe(o check.Observation) error {
	f, isApplied := o.Event.(fact.Applied)
	if !isApplied {
		return errIgnored
	}
	if first, known := c.firstWindow[f.Stream.Job]; !known || f.Window < first {
		c.firstWindow[f.Stream.Job] = f.Window
	}
	return nil
}

// End implements check.Invariant.
func (c *trueVerdict) End() error {
	for _, x := range c.audit.exits {
		seen := c.audit.logOf(&x)
		err := errors.Join(x.checkCode(&seen), x.checkLoad(&seen), x.checkCompared(&seen))
		if err == nil && !c.audit.tookRareBranches() { // rare branches may lose windows, and delay anything
			err = errors.Join(x.checkDecided(), x.checkSeries(&seen, c.firstWindow[x.job]), x.checkClocks(seen.workers))
		}
		if err != nil {
			return fmt.Errorf("job %s has exit code %d, but %w", x.job, x.document.ExitCode, err)
		}
	}
	return nil
}

func (a *Audit) tookRareBranches() bool {
	return a.World != nil && slices.ContainsFunc(a.World.RareBranches(), func(b sim.RareBranch) bool { return b.Taken })
}

func (x *exit) checkCode(seen *targetLog) error {
	isFailure := !slices.ContainsFunc(seen.requests, func(r Request) bool {
		isMeasured := x.file.WarmUp == 0 || r.Planned > seen.first+x.file.WarmUp+boundarySlack+seen.lag
		return isMeasured && r.Outcome == stats.OK
	})
	own, mayAbort := seen.withoutStalls(x.file.MaxDelay), false
	for _, t := range x.file.Thresholds {
		mayHold, _ := seen.compare(x.file, t, math.MaxInt64)
		_, mayCross := own.compare(x.file, t, math.MaxInt64)
		if !mayHold && x.document.ExitCode == exitcode.OK {
			return fmt.Errorf("%q is crossed at the target", t)
		}
		mayAbort = mayAbort || t.Aborts && seen.withInterrupted().crossedAt(x.file, t, false) > 0
		isFailure = isFailure || mayCross || mayAbort
	}
	if x.aborted && !mayAbort {
		return fmt.Errorf("none of %q was ever crossed at the target; it is %s", x.file.Thresholds, x.document.Message)
	}
	if !isFailure && x.document.ExitCode == exitcode.Failed {
		return fmt.Errorf("all thresholds hold at the target; it is %s %s", x.document.State, x.document.Message)
	}
	return nil
}

// checkLoad requires that the target of a passed run has had the planned load. Three default thresholds each allow
// 1 % less.
func (x *exit) checkLoad(seen *targetLog) error {
	if lines := x.document.Reconciliation; x.document.ExitCode == exitcode.OK && len(lines) > 0 {
		if planned := lines[len(lines)-1].Planned; float64(len(seen.requests)) < 0.97*float64(planned) {
			return fmt.Errorf("the target has had %d of %d planned requests", len(seen.requests), planned)
		}
	}
	return nil
}

// withoutStalls returns the log with the target's own times for the requests that were sent more than maxDelay late.
func (r *targetLog) withoutStalls(maxDelay time.Duration) *targetLog {
	own := new(*r)
	own.requests = slices.Clone(r.requests)
	for i, x := range own.requests {
		if x.Delay > maxDelay {
			own.requests[i].Ended, own.requests[i].Latency = x.Ended-x.Delay, x.Latency-x.Delay
		}
	}
	return own
}

// withInterrupted returns the log with the requests that an abort has interrupted: it may have counted how long they
// had waited.
func (r *targetLog) withInterrupted() *targetLog {
	all := new(*r)
	all.requests = slices.Clone(r.requests)
	for i, x := range all.requests {
		if x.Outcome == stats.Interrupted {
			all.requests[i].Outcome = stats.OK
		}
	}
	return all
}

// checkCompared requires that, for a passed run, the maximum latency which `windtunnel compare` shows is no higher than
// the target's slowest response after the warm-up.
func (x *exit) checkCompared(seen *targetLog) error {
	for _, line := range compare.Of(x.document, x.document).Lines {
		if line.Figure != "max" || line.A == nil || x.document.ExitCode != exitcode.OK {
			continue
		}
		slowest := generate.Threshold{Figure: generate.Slowest, Limit: *line.A}
		if _, isReached := seen.compare(x.file, slowest, math.MaxInt64); !isReached {
			return fmt.Errorf("compare sees a response of %.0f ms, and all after the warm-up were faster", *line.A)
		}
	}
	return nil
}

// crossedAt returns when an aborting threshold was first crossed at the target, certainly or possibly; 0: never.
func (r *targetLog) crossedAt(f *generate.JobFile, t generate.Threshold, certainly bool) time.Duration {
	from := r.first + f.WarmUp + generate.AbortAfter
	if !certainly {
		from -= f.Window + boundarySlack
	}
	until := max(from, r.last+generate.RequestTimeout)
	if n := len(r.requests); n > 0 {
		until = max(until, r.requests[n-1].Ended)
	}
	for at := from; at < until+boundarySlack; at += boundarySlack {
		if mayHold, mayCross := r.compare(f, t, at); !mayHold || mayCross && !certainly {
			return at
		}
	}
	return 0
}

// checkDecided requires a verdict unless the script has given a reason for none.
func (x *exit) checkDecided() error {
	isStopped := slices.ContainsFunc(x.Stops, func(s Stop) bool { return s.Job == x.job && !s.IsPause })
	switch code := x.document.ExitCode; {
	case code == exitcode.OK, code == exitcode.Failed, x.MayLose:
	case isStopped && code == exitcode.Cancelled:
	case code == exitcode.Unreliable && x.Holes && !x.file.AllowsHoles, code == exitcode.Unreliable && x.Stalls:
	case code == exitcode.Incomplete && x.LateChange && x.document.State == "COMPLETED":
	case code == exitcode.Incomplete && x.MayMissResult && x.document.State == "RUNNING":
	default:
		crossed := slices.DeleteFunc(slices.Clone(x.document.Thresholds), func(t results.Threshold) bool {
			return !t.Crossed
		})
		return fmt.Errorf("no fault has cost a measurement; it is %s %s, and has crossed %+v", x.document.State,
			x.document.Message, crossed)
	}
	return nil
}

// checkSeries requires that only outages cost windows, and that the series recovers after them.
func (x *exit) checkSeries(seen *targetLog, firstWindow int64) error {
	if x.WholeAfter > 0 && x.document.Series != nil {
		// The series begins later than the load if an outage has cost its first windows.
		missing := x.document.Series.Start.Sub(time.Unix(0, firstWindow*int64(x.file.Window)))
		inSeries, atTarget, from := uint64(0), uint64(0), x.WholeAfter-seen.first-max(missing, 0)
		for i, p := range x.document.Series.Points { // with a margin for the start of the first point
			if time.Duration(i+2)*time.Duration(x.document.Series.StepMS)*time.Millisecond > from {
				inSeries += p.Ended()
			}
		}
		for _, r := range seen.requests {
			if r.Ended > x.WholeAfter {
				atTarget++
			}
		}
		if inSeries < atTarget {
			return fmt.Errorf("its series has %d requests after %v, and the target %d", inSeries, from, atTarget)
		}
	}
	if x.Holes {
		return nil
	}
	if x.document.Unwindowed > 0 {
		return fmt.Errorf("%d requests are in no window, and no fault accounts for that", x.document.Unwindowed)
	}
	return x.checkThroughput(seen)
}

// checkThroughput compares the result's throughput with the target's. It counts the responses while load was due, which
// pauses and late starts make uncertain. So it must lie between the lowest and the highest reading of that.
func (x *exit) checkThroughput(seen *targetLog) error {
	const longestInterval, tolerance = 1100 * time.Millisecond, 1.125
	var starts []time.Duration
	for _, r := range seen.requests {
		starts = append(starts, r.Planned)
	}
	slices.Sort(starts)
	var busy time.Duration
	for i := 1; i < len(starts); i++ {
		if interval := starts[i] - starts[i-1]; interval < longestInterval {
			busy += interval
		}
	}
	if busy < 2*longestInterval { // So few requests have no rate.
		return nil
	}
	var answered, inTime float64
	for _, r := range seen.requests {
		if r.Outcome != stats.OK && r.Outcome != stats.Failed {
			continue
		}
		answered++
		if r.Ended < starts[0]+x.file.LoadDuration() {
			inTime++
		}
	}
	least := inTime / (x.at - starts[0] + longestInterval).Seconds()
	most := answered / min(busy, x.file.LoadDuration()).Seconds()
	if x.file.HasSteps { // The log has an iteration as one request, which fails only if its login does.
		most *= 2
	}
	if found := x.document.Throughput; found < least/tolerance || found > most*tolerance {
		return fmt.Errorf("its throughput is %.3g/s, and the target has had %.3g to %.3g/s", found, least, most)
	}
	return nil
}

// checkClocks requires that a whole result names the workers whose clocks differ from the gate's, and no others.
func (x *exit) checkClocks(workers []string) error {
	tolerance := boundarySlack
	if len(x.Blocked) > 0 { // A clock is read by a heartbeat, whose round trip may then take as long as a call.
		tolerance = 3 * time.Second
	}
	for _, name := range workers {
		ahead, isConstant := x.Ahead[name]
		if x.Holes || !isConstant {
			continue
		}
		var named time.Duration
		for _, c := range x.document.Clocks {
			if c.Worker == name {
				named = time.Duration(c.AheadMS * float64(time.Millisecond))
			}
		}
		if (named != 0 || ahead.Abs() > 2*time.Second) && (named-ahead).Abs() > tolerance {
			return fmt.Errorf("the clock of %s is ahead by %v, and the result says %v", name, ahead, named)
		}
	}
	return nil
}
