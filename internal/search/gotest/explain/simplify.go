package explain

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// shrinker has the passes that follow the general shrinking of package explore.
type shrinker struct {
	test  run.Test
	cause *explore.Failure // the failure that each simpler run must still have
	until time.Time        // No run begins later.
}

// isOutOfTime reports whether the time for shrinking is over.
func (s shrinker) isOutOfTime(ctx context.Context) bool {
	return time.Now().After(s.until) || ctx.Err() != nil
}

// maxDelaysToPair is the largest number of delays for which simplify tries all pairs of delays.
const maxDelaysToPair = 12

// simplify returns a failure with only one or two of the delays, if they are enough. General shrinking misses this if
// several delays can only be removed together, as when one delays a goroutine, and the others delay all goroutines that
// would overtake it.
func (s shrinker) simplify(ctx context.Context, file explore.File) explore.File {
	for _, some := range singlesAndPairs(file.Choices) {
		if s.isOutOfTime(ctx) {
			return file
		}
		if smaller, ok := s.tryChoices(ctx, file, some); ok {
			return smaller
		}
	}
	if len(file.Choices) < 2 || !s.test.Cluster && len(withoutDelays(file.Choices)) == len(file.Choices) {
		return file
	}
	for _, one := range slices.Concat(s.renumbered(ctx, file.Choices), s.newSingleDelays(ctx, file.Choices)) {
		if s.isOutOfTime(ctx) {
			break
		}
		if smaller, ok := s.tryChoices(ctx, file, one); ok {
			return smaller
		}
	}
	return file
}

// dropNeedless removes the delays that a failure does not need, if the passes after shrinking have changed its
// choices: a delay that was moved may make another delay needless. It runs even if the time is over.
func (s shrinker) dropNeedless(ctx context.Context, file, shrunk explore.File) explore.File {
	if maps.Equal(file.Choices, shrunk.Choices) || len(file.Choices) < 2 || len(file.Choices) > maxDelaysToPair {
		return file
	}
	for _, key := range slices.Sorted(maps.Keys(file.Choices)) {
		if _, isDelay := gotest.DelayOf(key, file.Choices[key]); isDelay {
			fewer := maps.Clone(file.Choices)
			delete(fewer, key)
			file, _ = s.tryChoices(ctx, file, fewer)
		}
	}
	return file
}

// dropLateDelays handles a test that fails a check and then hangs. It returns the failure without the delays after that
// check, of which there may be thousands.
func (s shrinker) dropLateDelays(ctx context.Context, file explore.File) explore.File {
	if s.test.Cluster || s.test.With != nil { // With has the servers that the test finds on localhost.
		return file
	}
	r, err := s.test.Run(ctx, run.Options{Chooser: choice.NewReplayer(file.Choices, nil)})
	failedAt, hangs := hangsAfterCheck(r.Result)
	if err != nil || !hangs {
		return file
	}
	choices := maps.Clone(file.Choices)
	for _, d := range r.Delays {
		if d.At > failedAt {
			delete(choices, gotest.ChoiceOf(d.Delay).Key())
		}
	}
	file, _ = s.tryChoices(ctx, file, choices)
	return file
}

// cutAfterAnomaly handles an anomaly: a wrong history of a workload's operations. It returns the failure without the
// choices after the last operation involved, if the test still fails.
func (s shrinker) cutAfterAnomaly(ctx context.Context, found explore.Found) explore.File {
	file, earlier := found.File, untilAnomaly(found.Outcome, found.File.Choices)
	if len(earlier) < len(file.Choices) {
		f := s.test.Scenario(ctx).Body(choice.NewReplayer(earlier, nil), false).Failure
		if s.test.Same(f, s.cause) {
			file.Choices, file.ShrunkFrom = earlier, max(file.ShrunkFrom, len(file.Choices))
		}
	}
	return file
}

// anomalyEnd returns when the last operation ends that a workload's failure involves, or 0 for other failures.
func anomalyEnd(o explore.Outcome) (end time.Duration) {
	for _, e := range o.Trace {
		if e.Relevant && e.Lane == o.Failure.Who {
			end = e.At
		}
	}
	return end
}

// untilAnomaly returns the choices that a run has made up to its anomalyEnd. The run must have recorded its trace.
func untilAnomaly(o explore.Outcome, choices explore.Choices) explore.Choices {
	earlier, end := maps.Clone(choices), anomalyEnd(o)
	for _, c := range o.Choices {
		if c.At > end {
			delete(earlier, c.Key)
		}
	}
	return earlier
}

// hangsAfterCheck reports whether a test has failed a check and has then not ended, and returns when it has failed.
func hangsAfterCheck(r overlay.Result) (failedAt time.Duration, hangs bool) {
	check, failed := r.Records.First(records.Failed)
	return check.At, failed && (r.Exhausted || r.Records.Deadlocked)
}

// renumbered returns each delay alone, moved to the points that its line has in a run without delays. A delay may seem
// necessary only because removing it renumbers the points, so that a later delay misses its line.
func (s shrinker) renumbered(ctx context.Context, choices explore.Choices) (sets []explore.Choices) {
	base := withoutDelays(choices)
	if delays := len(choices) - len(base); delays < 2 || delays > maxDelaysToPair ||
		s.test.Cluster || s.isOutOfTime(ctx) {
		return nil
	}
	failing, err := runWithLog(ctx, s.test, choices)
	if err != nil {
		return nil
	}
	points := s.pointsOf(ctx, base)
	for _, taken := range slices.Backward(failing.Delays) {
		if taken.Point == 0 {
			continue
		}
		for _, d := range atSameLines(s.test, points, []overlay.Taken{taken}) {
			sets = append(sets, withDelay(base, d))
		}
	}
	return sets
}

// newSingleDelays returns candidates that have a single, new delay. It runs the test with choices, and makes a
// candidate for each of the run's last points outside test files. One new delay may replace two, for example if those
// two only swap the order of the goroutines.
func (s shrinker) newSingleDelays(ctx context.Context, choices explore.Choices) []explore.Choices {
	var sets []explore.Choices
	base := explore.Choices{}
	if !s.test.Cluster { // The single delay may also replace the faults of a cluster.
		base = withoutDelays(choices)
	}
	for _, e := range slices.Backward(s.pointsOf(ctx, choices)) {
		_, at := s.test.Package.CallSite(e.Stack)
		if at.File == "" || gotest.IsTestFile(at.File) {
			continue
		}
		delay := overlay.Delay{Goroutine: e.Goroutine, Point: e.Point, Kind: overlay.Yield}
		sets = append(sets, withDelay(base, delay))
		if len(sets) == maxPinpointed {
			break
		}
	}
	return sets
}

// pointsOf returns the points of a run with some choices.
func (s shrinker) pointsOf(ctx context.Context, choices explore.Choices) []overlay.Taken {
	result, err := runWithLog(ctx, s.test, choices)
	if err != nil {
		return nil
	}
	return narrative.PointsBeforeFailure(result.Result)
}

// singlesAndPairs returns each of the choices alone, and then each pair of them.
func singlesAndPairs(all explore.Choices) []explore.Choices {
	var sets []explore.Choices
	keys := slices.Sorted(maps.Keys(all))
	if len(keys) > 1 {
		for _, key := range keys {
			sets = append(sets, explore.Choices{key: all[key]})
		}
	}
	if len(keys) > 2 && len(keys) <= maxDelaysToPair {
		for i, first := range keys {
			for _, second := range keys[:i] {
				sets = append(sets, explore.Choices{first: all[first], second: all[second]})
			}
		}
	}
	return sets
}

// tryChoices returns the failure with other choices, if the test still fails in the same way.
func (s shrinker) tryChoices(ctx context.Context, file explore.File, choices explore.Choices) (explore.File, bool) {
	changed, _, ok := s.replay(ctx, file, choices)
	return changed, ok
}

// replay is like tryChoices, and also returns the failure of the new run.
func (s shrinker) replay(
	ctx context.Context, file explore.File, choices explore.Choices,
) (explore.File, *explore.Failure, bool) {
	var outcome explore.Outcome
	// Try a run that records no stacks or trace first: most attempts pass, and only such runs can use the run server.
	for _, described := range []bool{false, true} {
		outcome = s.test.Scenario(ctx).Body(choice.NewReplayer(choices, nil), described)
		if !s.test.Same(outcome.Failure, s.cause) {
			return file, nil, false
		}
	}
	changed := explore.NewFile(file.Scenario, file.Strategy, file.Seed, outcome, choices)
	changed.ShrunkFrom = file.ShrunkFrom
	return changed, outcome.Failure, true
}
