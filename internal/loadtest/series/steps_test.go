package series

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
)

func TestStepsOfSeveralWorkflowsAreAllMeasured(t *testing.T) {
	w := stats.Window{K: firstWindow, Revision: 1, Parts: []stats.Part{{Workflow: "a"}, {Workflow: "b"}}}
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

// The span is the length of time for which load was due after the warm-up. The workflow buy has the steps login and
// pay, and browse has neither. No window shows the step pay. K is the number of a window.
func TestTheSpanComesFromThePlans(t *testing.T) {
	const s = time.Second
	constant := load.Plan{Rate: load.PerSecond(1), Duration: 10 * s}
	idle, busy := load.Stage{For: 6 * s}, load.Stage{From: 10, To: 10, For: 3 * s}
	for name, c := range map[string]struct {
		buy          load.Plan
		step         string
		warmUp, want time.Duration
	}{
		"the job":               {constant, "", 0, 20 * s},
		"a step":                {constant, "pay", 0, 10 * s},
		"after the warm-up":     {constant, "pay", 4 * s, 6 * s},
		"a late first stage":    {load.WithStages(s, idle, busy), "pay", 4 * s, 3 * s},
		"an idle last stage":    {load.WithStages(s, busy, idle), "pay", 0, 3 * s},
		"an idle stage between": {load.WithStages(s, busy, idle, busy), "pay", 0, 12 * s},
	} {
		r := New(Config{
			Window: s, WarmUp: c.warmUp, After: map[string][]string{},
			Plans: map[string]load.Plan{"buy": c.buy, "browse": {Rate: load.PerSecond(1), Duration: 20 * s}},
			Steps: map[string][]Step{"buy": {{Name: "login"}, {Name: "pay"}}, "browse": {{}}},
		})
		r.hasIterations["buy"] = true
		parts := []stats.Part{{Workflow: "buy"}, {Workflow: "browse"}}
		r.Callbacks().Windows([]stats.Window{{K: 0, Revision: 1, Parts: parts}, {K: 30, Revision: 1, Parts: parts}})
		r.Callbacks().Final(protocol.JobResult{State: protocol.JobCompleted, Measured: &measured.Totals{
			WarmUp: c.warmUp, Rules: []measured.Applied{{Workflow: "buy", Rule: measured.Rule{WarmUp: c.warmUp}}},
		}})
		require.Equal(t, Span{Length: c.want}, r.Span(r.Workflows(c.step), c.warmUp), name)
	}
}

// Iterations begin for 4 s, and send their second step 3 s later. The last window is reported a second time, as a
// revision. That must not look like a worker that has started late, and so sends after the end of the plan.
func TestARevisedWindowShowsNoLateWorker(t *testing.T) {
	plan := load.Plan{Rate: load.PerSecond(1), Duration: 4 * time.Second}
	r := New(Config{Window: time.Second, Plans: map[string]load.Plan{"buy": plan}})
	r.hasIterations["buy"] = true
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
	require.Zero(t, r.lateWorker("buy"))
}

// Iterations begin for 4 s. Their second step sends more requests than the first, and until long after the plan's end.
func TestAStepThatRepeatsShowsNoLateWorker(t *testing.T) {
	for _, again := range []stats.Counts{{Started: 3, Held: 2}, {Started: 2, Renewals: 1}} {
		plan := load.Plan{Rate: load.PerSecond(1), Duration: 4 * time.Second}
		r := New(Config{Window: time.Second, Plans: map[string]load.Plan{"buy": plan}})
		for k := range int64(8) {
			step := stats.Step{Name: "order", Counts: stats.Counts{Started: 1}}
			if k >= 4 {
				step = stats.Step{Name: "wait", Counts: again}
			}
			p := stats.Part{Workflow: "buy", Tally: stats.Tally{Steps: stats.Steps{step}}}
			r.Callbacks().Windows([]stats.Window{{K: k, Revision: 1, Parts: []stats.Part{p}}})
		}
		require.Zero(t, r.lateWorker("buy"), again)
	}
}
