package explore_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// crashInAWindow fails if a crash happens while the program is in one particular state out of 32. Each delay changes
// the state that the crash meets.
func crashInAWindow() explore.Body {
	return func(chooser choice.Chooser, _ bool) explore.Outcome {
		at := choice.NewStream(choice.Fault, "nemesis/crash/when").Ask(chooser, 1000, nil)
		o, delays := explore.Outcome{Hash: choice.Mix(0, uint64(at))}, choice.NewStream(choice.Delay, "a>b")
		for step := range uint64(1000) {
			if answer := delays.Ask(chooser, 100, nil); answer != 0 {
				o.Hash = choice.Mix(o.Hash, step<<8+uint64(answer))
			}
		}
		if at > 0 && o.Hash%32 == 3 {
			o.Failure = &explore.Failure{Key: "they coincide", Invariant: true}
		}
		return o
	}
}

func TestShrinkingSearchesRunsWithoutDelaysForAFailureWithFaults(t *testing.T) {
	body := crashInAWindow()
	search := explore.Campaign{Scenarios: []explore.Scenario{{Name: "window", Body: body}}, Seeds: 1000}
	found := campaign(t, search)[0].Found[0]
	require.Greater(t, len(found.File.Choices), 900)
	shrunk, err := explore.Shrinking{Runs: 200}.Shrink(t.Context(), body, found.File)
	require.NoError(t, err)
	require.Len(t, shrunk.File.Choices, 1)
	require.True(t, shrunk.Complete())
}

func TestAFailureThatNeedsManyFaultsIsReplacedByASmallerOne(t *testing.T) {
	const many = 20
	// The run fails if all 20 crashes are at time 1, or if the first crash is at time 90 or later.
	body := func(chooser choice.Chooser, _ bool) (o explore.Outcome) {
		stream, times := choice.NewStream(choice.Fault, "nemesis/crash/when"), make([]int, many)
		for i := range times {
			times[i] = stream.Ask(chooser, 100, nil)
		}
		if times[0] >= 90 || slices.Equal(times, slices.Repeat([]int{1}, many)) {
			o.Failure = &explore.Failure{Key: "lost", Invariant: true}
		}
		return o
	}
	choices := explore.Choices{"config irrelevant 0": 1}
	for i := range many {
		choices[fmt.Sprint("fault nemesis/crash/when ", i)] = 1
	}
	file := explore.NewFile("many", "random", 1, body(choice.NewReplayer(choices, nil), false), choices)
	shrunk, err := explore.Shrinking{Runs: 1000}.Shrink(t.Context(), body, file)
	require.NoError(t, err)
	require.Len(t, shrunk.File.Choices, 1)
}

func TestShrinkingSearchesRunsWithOnlyStallsForAFailureWithoutFaults(t *testing.T) {
	// The run fails if a task is stalled (delayed) in one particular state out of 32. Each delay of a message changes
	// the state.
	body := func(chooser choice.Chooser, _ bool) (o explore.Outcome) {
		late := choice.NewStream(choice.Stall, "a/work").Ask(chooser, 1000, nil)
		delays := choice.NewStream(choice.Delay, "a>b")
		for step := range uint64(1000) {
			if answer := delays.Ask(chooser, 100, nil); answer != 0 {
				o.Hash = choice.Mix(o.Hash, step<<8+uint64(answer))
			}
		}
		if late > 0 && choice.Mix(o.Hash, uint64(late))%32 == 3 {
			o.Failure = &explore.Failure{Key: "they coincide", Invariant: true}
		}
		return o
	}
	search := explore.Campaign{Scenarios: []explore.Scenario{{Name: "stall", Body: body}}, Seeds: 1000}
	found := campaign(t, search)[0].Found[0]
	shrunk, err := explore.Shrinking{Runs: 400}.Shrink(t.Context(), body, found.File)
	require.NoError(t, err)
	require.Len(t, shrunk.File.Choices, 1)

	shrunk, err = explore.Shrinking{Runs: 1, Parallel: 1}.Shrink(t.Context(), body, found.File)
	require.NoError(t, err)
	require.True(t, shrunk.IsCutShort)
}
