package series

import (
	"slices"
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

// A plan of 10 s has a warm-up of 5 s. Iterations reach the step at once, but no window of the first 4 s shows it.
func TestAStepIsDueBeforeItsFirstRequest(t *testing.T) {
	started := func(steps ...string) stats.Part {
		p := stats.Part{Workflow: "buy"}
		for _, step := range steps {
			p.Tally.Started(step)
		}
		return p
	}
	failed, whole := started("login"), started("login", "pay")
	failed.Tally.Sent(stats.Sample{Outcome: stats.Failed})
	whole.Tally.Sent(stats.Sample{})
	for name, early := range map[string][]stats.Part{
		"there are no iterations": slices.Repeat([]stats.Part{started()}, 4),
		"the iterations fail":     slices.Repeat([]stats.Part{failed}, 4),
		"only counts are left":    {started("login"), {}, {}, {}},
	} {
		plan := load.Plan{Rate: load.PerSecond(1), Duration: 10 * time.Second}
		r := New(Config{Window: time.Second, Plans: map[string]load.Plan{"buy": plan}})
		for k, p := range slices.Concat(early, slices.Repeat([]stats.Part{whole}, 6)) {
			r.Callbacks().Windows([]stats.Window{{K: int64(k), Revision: 1, Parts: []stats.Part{p}}})
		}
		r.Callbacks().Final(protocol.JobResult{State: protocol.JobCompleted})
		require.Equal(t, 5*time.Second, r.StepSpan("buy", "pay", r.WarmUpEnd("buy", 5*time.Second)), name)
	}
}

// Iterations begin for 4 s, and send their second step 3 s later. The last window comes again with a late entry.
func TestARevisedWindowShowsNoLateWorker(t *testing.T) {
	plan := load.Plan{Rate: load.PerSecond(1), Duration: 4 * time.Second}
	r := New(Config{Window: time.Second, Plans: map[string]load.Plan{"buy": plan}})
	r.iterate["buy"] = true
	for n, k := range []int64{0, 1, 2, 3, 4, 5, 6, 6} {
		p := stats.Part{Workflow: "buy"}
		if k < 4 {
			p.Tally.Started("login")
		}
		if k >= 3 {
			p.Tally.Started("pay")
		}
		r.Callbacks().Windows([]stats.Window{{K: k, Revision: 1 + uint32(n/7), Parts: []stats.Part{p}}})
	}
	require.Zero(t, r.StartDelay("buy"))
}
