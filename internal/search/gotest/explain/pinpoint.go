package explain

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// The number of points at which narrowDelays tries a delay: maxPinpointed for a goroutine that was delayed at all of
// its points, and maxNeighbors for a goroutine that was delayed in a test's own code.
const (
	maxPinpointed = 64
	maxNeighbors  = 12
)

// narrowDelays narrows the delays of a failure, as long as the test still fails. A delay at all points of a goroutine
// becomes a delay at one line, and a delay in test code moves to the code under test.
func (s shrinker) narrowDelays(ctx context.Context, file explore.File) explore.File {
	given := file.Choices
	// Each iteration may change file, so the order of the keys must be deterministic.
	for _, key := range slices.Sorted(maps.Keys(given)) {
		if s.isOutOfTime(ctx) {
			return file // A run may take long, and a failure that is not reduced has thousands of choices.
		}
		delay, ok := gotest.DelayOf(key, given[key])
		if !ok {
			continue
		}
		for _, point := range s.alternatives(ctx, file.Choices, delay) {
			if s.isOutOfTime(ctx) {
				return file
			}
			choices := maps.Clone(file.Choices)
			delete(choices, key)
			at := overlay.Delay{Goroutine: delay.Goroutine, Point: point, Kind: delay.Kind}
			if delay.Point == 0 {
				at.Kind = overlay.Yield
			}
			choices[gotest.ChoiceOf(at).Key()] = int(at.Kind)
			changed, ok := s.tryChoices(ctx, file, choices)
			if ok {
				file = changed
				break
			}
		}
	}
	return file
}

// alternatives returns the points at which a goroutine could be delayed instead, the best ones first. There are none if
// the delay is already at a single line outside of test files. A delay with the point 0 applies to all points of its
// goroutine.
func (s shrinker) alternatives(ctx context.Context, choices explore.Choices, delay overlay.Delay) []uint32 {
	var points, ofProgram []uint32
	for _, e := range slices.Backward(s.pointsOf(ctx, choices)) {
		_, at := s.test.Package.CallSite(e.Stack)
		if e.Goroutine != delay.Goroutine || at.File == "" {
			continue
		}
		inTest := gotest.IsTestFile(at.File)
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
