package sim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/trace"
)

func TestEveryNonDefaultChoiceIsDescribedUnderItsKey(t *testing.T) {
	for seed := range need.Of[uint64](1, 4) {
		recorder := choice.NewRecorder(choice.NewSeeded(seed))
		w := tracedChatter(recorder, everyFault())
		mustRun(t, w)
		described := map[string]int{}
		for _, c := range w.Choices() {
			require.NotEmpty(t, c.Text, c.Key)
			require.NotEmpty(t, c.Lane, c.Key)
			described[c.Key] = c.Answer
		}
		require.Equal(t, recorder.Answers(), described)
	}
}

// textOf returns the descriptions of the choices, by key, in a run whose only non-default choices are answers. The run
// is tracedChatter of nemesis_test.go, in which all nodes send messages to each other.
func textOf(t *testing.T, answers map[string]int, faults Faults) map[string]string {
	t.Helper()
	w := tracedChatter(choice.NewReplayer(answers, nil), faults)
	mustRun(t, w)
	texts := map[string]string{}
	for _, c := range w.Choices() {
		texts[c.Key] = c.Lane + " " + c.Text
	}
	return texts
}

func TestChoiceDescriptionsNameTheDecisionAndItsSubject(t *testing.T) {
	faults := Faults{Kinds: []FaultKind{FaultPartition}, Until: 50 * time.Second}
	on, episode := "config nemesis/partition/on 0", "fault nemesis/partition/episode 2"
	texts := textOf(t, map[string]int{
		"stall n1#0/recv tcp 1": 4, "delay n1>n2/CRITICAL 0": 255, "pick n2#0/boot 0": 9,
		on: 1, episode: 1, "fault nemesis/partition/side 3": 1,
	}, faults)
	require.Equal(t, "n1/recv tcp is delayed by 100ms", texts["stall n1#0/recv tcp 1"])
	require.Contains(t, texts["delay n1>n2/CRITICAL 0"], "n1 → n2 is delayed 1ms")
	require.Equal(t, "n2/boot lets what else is ready go first", texts["pick n2#0/boot 0"])
	require.Regexp(t, `^nemesis partition: n1 \| others, \+\d+.*s to \+`, texts[episode])
	require.Equal(t, texts[episode], texts[on], "the choices of one episode have the same description")
	require.Equal(t, "world nemesis/partition/side: 1 of 3", texts["fault nemesis/partition/side 3"],
		"a choice for a time slot without an episode gets a generic description")
}

func TestChoicesAreDescribedOnlyForKeptTracesAndChangeNoHash(t *testing.T) {
	run := func(keep int) *World {
		w := NewWorld(Config{Chooser: choice.NewSeeded(3), Keep: keep})
		n := w.AddNode("n1", idleNode)
		w.Workload(n, "work", func(env core.Env) {
			for range 20 {
				_ = env.Sleep(env.Context(), time.Millisecond)
			}
		})
		mustRun(t, w)
		return w
	}
	kept, bare := run(trace.All), run(0)
	require.NotEmpty(t, kept.Choices())
	require.Empty(t, bare.Choices())
	require.Empty(t, run(5).Choices(), "choices are described only if all events are kept")
	require.Equal(t, bare.Hash(), kept.Hash())
}
