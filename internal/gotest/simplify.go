package gotest

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// maxPaired is the number of delays up to which Simplify tries each two of them.
const maxPaired = 12

// Simplify returns a failure with one or two of the delays, if that is enough. Shrinking cannot find it if several
// delays must be removed at a time: one holds the first goroutine back, and the others do so with all that would
// overtake it. It begins no run after until.
func (t Test) Simplify(ctx context.Context, file explore.File, cause *explore.Failure, until time.Time) explore.File {
	for _, some := range fewer(file.Choices) {
		if time.Now().After(until) || ctx.Err() != nil {
			return file
		}
		if smaller, ok := t.with(ctx, file, cause, some); ok {
			return smaller
		}
	}
	if len(file.Choices) < 2 {
		return file
	}
	for _, one := range t.others(ctx, file.Choices) {
		if time.Now().After(until) || ctx.Err() != nil {
			break
		}
		if smaller, ok := t.with(ctx, file, cause, one); ok {
			return smaller
		}
	}
	return file
}

// others returns a delay at each of the last points of the program in a run with some choices. One of them may be
// enough where the run needs two, for example because they only let the goroutines change places.
func (t Test) others(ctx context.Context, choices explore.Choices) []explore.Choices {
	var sets []explore.Choices
	for _, e := range slices.Backward(t.pointsOf(ctx, choices)) {
		_, at := t.place(e)
		if at.File == "" || strings.HasSuffix(at.File, "_test.go") {
			continue
		}
		delay := overlay.Delay{Goroutine: e.Goroutine, Point: e.Point, Kind: overlay.Yield}
		sets = append(sets, explore.Choices{choiceOf(delay).Key(): int(delay.Kind)})
		if len(sets) == maxPinpointed {
			break
		}
	}
	return sets
}

// pointsOf returns the points of a run with some choices.
func (t Test) pointsOf(ctx context.Context, choices explore.Choices) []overlay.Taken {
	chooser := choice.NewReplayer(choices, nil)
	schedule, _, _ := choice.ScheduleOf(chooser)
	result, err := t.run(ctx, chooser, schedule, true)
	if err != nil {
		return nil
	}
	return result.Events
}

// fewer returns each of the choices alone, and then each two of them.
func fewer(all explore.Choices) []explore.Choices {
	var sets []explore.Choices
	keys := slices.Sorted(maps.Keys(all))
	if len(keys) > 1 {
		for _, key := range keys {
			sets = append(sets, explore.Choices{key: all[key]})
		}
	}
	if len(keys) > 2 && len(keys) <= maxPaired {
		for i, first := range keys {
			for _, second := range keys[:i] {
				sets = append(sets, explore.Choices{first: all[first], second: all[second]})
			}
		}
	}
	return sets
}

// with returns the failure with other choices, if the test still fails in the same way.
func (t Test) with(
	ctx context.Context, file explore.File, cause *explore.Failure, choices explore.Choices,
) (explore.File, bool) {
	outcome := t.body(ctx)(choice.NewReplayer(choices, nil), true)
	if !outcome.Failure.Same(cause) {
		return file, false
	}
	changed := explore.NewFile(file.Scenario, file.Strategy, file.Seed, outcome, choices)
	changed.ShrunkFrom = file.ShrunkFrom
	return changed, true
}
