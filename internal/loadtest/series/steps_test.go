package series

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

func TestStepsOfSeveralWorkflowsAreAllMeasured(t *testing.T) {
	w := stats.Window{K: first, Revision: 1, Parts: []stats.Part{{Workflow: "a"}, {Workflow: "b"}}}
	for i := range stats.MaxSteps {
		w.Parts[0].Tally.Step(strconv.Itoa(i), stats.Sample{})
		w.Parts[1].Tally.Step(strconv.Itoa(2*i), stats.Sample{})
	}
	r := New(Config{Window: time.Second})
	r.Callbacks().Windows([]stats.Window{w})
	counts := map[string]uint64{}
	for _, s := range r.Measured().Of("", "").Steps {
		counts[s.Name] = s.Counts.OK
	}
	require.Len(t, counts, stats.MaxSteps*3/2)
	require.EqualValues(t, 2, counts["0"])
}

func TestAStepIsDueBeforeItsFirstRequest(t *testing.T) {
	for _, haveFailed := range []bool{true, false} {
		require.Equal(t, 5*time.Second, spanOfALateStep(haveFailed))
	}
}

// spanOfALateStep returns the span of a step after a warm-up of 5 s, in a plan of 10 s. Iterations reach the step at
// once, but those of the first 4 s have failed before it, or there were none.
func spanOfALateStep(haveFailed bool) time.Duration {
	r := New(Config{
		Window: time.Second, Plans: map[string]load.Plan{"buy": {Rate: load.PerSecond(1), Duration: 10 * time.Second}},
	})
	for k := range int64(10) {
		p := stats.Part{Workflow: "buy"}
		if k < 4 && haveFailed {
			p.Tally.Started("login")
			p.Tally.Sent(stats.Sample{Outcome: stats.Failed})
		} else if k >= 4 {
			p.Tally.Started("login")
			p.Tally.Started("pay")
			p.Tally.Sent(stats.Sample{})
		}
		r.Callbacks().Windows([]stats.Window{{K: k, Revision: 1, Parts: []stats.Part{p}}})
	}
	r.Callbacks().Final(protocol.JobResult{State: protocol.JobCompleted})
	return r.StepSpan("buy", "pay", r.WarmUpEnd("buy", 5*time.Second))
}
