package gotest

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// The number of points at which Pinpoint tries to hold a goroutine back: one that was held back at all of its points,
// and one that was held back in a test's own code.
const (
	maxPinpointed = 64
	maxNeighbors  = 12
)

// Pinpoint returns a failure in which each goroutine is held back at a single line, instead of at all of them, and at
// one of the program instead of the test, where that is enough. It begins no run after until.
func (t Test) Pinpoint(ctx context.Context, file explore.File, cause *explore.Failure, until time.Time) explore.File {
	for key, answer := range maps.Clone(file.Choices) {
		if time.Now().After(until) || ctx.Err() != nil {
			return file // a run may take long, and a failure that is not reduced has thousands of choices
		}
		delay, ok := delayOf(key, answer)
		if !ok {
			continue
		}
		for _, point := range t.alternatives(ctx, file.Choices, delay) {
			if time.Now().After(until) || ctx.Err() != nil {
				return file
			}
			choices := maps.Clone(file.Choices)
			delete(choices, key)
			at := overlay.Delay{Goroutine: delay.Goroutine, Point: point, Kind: delay.Kind}
			if delay.Point == 0 {
				at.Kind = overlay.Yield
			}
			choices[choiceOf(at).Key()] = int(at.Kind)
			changed, ok := t.with(ctx, file, cause, choices)
			if ok {
				file = changed
				break
			}
		}
	}
	return file
}

// alternatives returns the points at which a goroutine could be held back instead, the best ones first. There are none
// for a goroutine that is held back at one line of the program.
func (t Test) alternatives(ctx context.Context, choices explore.Choices, delay overlay.Delay) []uint32 {
	var points, ofProgram []uint32
	for _, e := range slices.Backward(t.pointsOf(ctx, choices)) {
		_, at := t.place(e)
		if e.Goroutine != delay.Goroutine || at.File == "" {
			continue
		}
		inTest := strings.HasSuffix(at.File, "_test.go")
		if e.Point == delay.Point && !inTest {
			return nil
		}
		points = append(points, e.Point)
		if !inTest {
			ofProgram = append(ofProgram, e.Point)
		}
	}
	if delay.Point == 0 {
		return points[:min(len(points), maxPinpointed)]
	}
	slices.SortStableFunc(ofProgram, func(a, b uint32) int {
		return cmp.Compare(distance(a, delay.Point), distance(b, delay.Point))
	})
	return ofProgram[:min(len(ofProgram), maxNeighbors)]
}

func distance(a, b uint32) uint32 { return max(a, b) - min(a, b) }
