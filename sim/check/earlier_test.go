package check_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/simlib/story"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// hindsight is an invariant that the second fact violates, because of the first fact. It reports that only at the end
// of the run.
type hindsight struct{ seen []check.Observation }

func (*hindsight) Name() string { return "hindsight" }

func (h *hindsight) Observe(o check.Observation) error {
	h.seen = append(h.seen, o)
	return nil
}

// End returns a check.Earlier, the error that dates a violation back to the step at which it happened.
func (h *hindsight) End() error {
	cause, wrong := h.seen[0], h.seen[1]
	return fmt.Errorf("the order: %w", &check.Earlier{
		Stamp: trace.Stamp{Step: wrong.Step, At: wrong.At}, Node: wrong.Node, Err: errors.New("it was paid twice"),
		Causes: []trace.Event{{Step: cause.Step, At: cause.At, Lane: cause.Node, Text: "the first payment"}},
	})
}

func TestAFailureAtTheEndShowsTheEarlierStep(t *testing.T) {
	h := &hindsight{}
	outcome := check.Execute(check.Settings{Keep: trace.All}, func(r *check.Run) {
		r.Hold(h) // adds the invariant
		w := r.World(sim.Config{Stalls: sim.Quiet()})
		w.Workload(w.AddNode("shop", nil), "pay", func(env core.Env) {
			for _, noted := range []fact{"paid", "paid again", "idle", "idle"} {
				_ = env.Sleep(env.Context(), time.Second)
				env.Note(noted)
			}
		})
		w.Run()
	})

	f := outcome.Failure
	require.Equal(t, []any{h.seen[1].Step, 2 * time.Second, "shop"}, []any{f.Step, f.At, f.Who})
	told := story.Story{Outcome: outcome}
	for _, text := range []string{told.Text(), told.Summary(100)} {
		require.Regexp(t, `(?s)the order: it was paid twice.*the first payment.*paid again.*FAIL`, text)
		require.Equal(t, 1, strings.Count(text, "the first payment"), text)
		require.NotContains(t, text, "idle")
	}
}
