package outcome

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// openJob returns a completed job whose workflow wf has 10 arrivals a second for 20 s, of which 10 s are warm-up. whole
// and after have what was counted in all, and after the warm-up. A lost worker has sent none of the other arrivals.
func openJob(whole, after stats.Tally, steps ...series.Step) *Ending {
	const warmUp = 10 * time.Second
	plan := load.Plan{Rate: load.PerSecond(10), Duration: 20 * time.Second}
	w := protocol.WorkflowResult{Workflow: "wf", State: protocol.EndCompleted}
	w.Count("dc-a", &whole)
	line := stats.Line{Workflow: "wf", Planned: 200, Applied: whole.Counts, WorkerLost: 200 - whole.Counts.Planned()}
	r := &protocol.JobResult{
		State: protocol.JobCompleted, Planned: 200, Workflows: []protocol.WorkflowResult{w},
		Books: stats.Reconciliation{Sum: line, Lines: []stats.Line{line}},
		Measured: &measured.Totals{
			WarmUp: warmUp, Window: time.Second, Parts: []measured.Part{{Workflow: "wf", Tally: after}},
			Rules: []measured.Applied{{Workflow: "wf", Rule: measured.Rule{WarmUp: warmUp}}},
		},
	}
	course := series.New(series.Config{
		Window: time.Second, WarmUp: warmUp, Plans: map[string]load.Plan{"wf": plan},
		Steps: map[string][]series.Step{"wf": steps},
	})
	course.Callbacks().Windows([]stats.Window{{Revision: 1, Parts: []stats.Part{{Workflow: "wf", Tally: whole}}}})
	course.Callbacks().Final(*r)
	return &Ending{Result: r, Course: course, WarmUp: warmUp, Plan: []results.Plan{{Workflow: "wf"}}}
}

func TestThePlanTellsWhatWasDueAfterTheWarmUp(t *testing.T) {
	for name, c := range map[string]struct {
		whole, after uint64
		want         string
	}{
		"load was lost in the warm-up":    {150, 100, "✓ rate > 95%  100%"},
		"load was lost after it":          {150, 50, "? rate > 95%  50% to 100%"},
		"a change was followed too late":  {200, 90, "? rate > 95%  90% to 100%"},
		"that costs a job its completion": {200, 90, "worker_lost is 10% (10 of 100)"},
	} {
		e := openJob(stats.Tally{Counts: stats.Counts{OK: c.whole}}, stats.Tally{Counts: stats.Counts{OK: c.after}})
		set := conditions(t, e.WarmUp, "rate > 95%")
		set.WorkerLost = 0.01
		e.Judge(set)
		require.Contains(t, e.printed(false), c.want, name)
		require.Equal(t, exitcode.Incomplete, e.ExitCode(), name)
	}
}

// Each iteration reaches its second step 6 s after its first, so that step is measured for 16 s and not for 10 s.
func TestTheRateOfAnOpenPlanLeavesOutIterationsOfTheWarmUp(t *testing.T) {
	tally := func(iterations, first, second stats.Counts) stats.Tally {
		requests, _ := first.Add(second)
		return stats.Tally{
			Counts: iterations, Requests: &stats.Requests{Counts: requests},
			Steps: stats.Steps{{Name: "a", Counts: first}, {Name: "b", Counts: second}},
		}
	}
	type n = stats.Counts
	polled := tally(n{OK: 100}, n{OK: 100}, n{OK: 960, Settled: 800})
	polled.Steps[1].Carried = 60
	for want, c := range map[string][2]stats.Tally{
		// The second step needs one try in the warm-up, and nine afterwards.
		"90/s": {tally(n{OK: 200}, n{OK: 200}, n{OK: 1000, Settled: 800}), polled},
		// The other results are of an earlier release, without the count Carried.
		"10/s": {tally(n{OK: 200}, n{OK: 200}, n{OK: 200}), tally(n{OK: 100}, n{OK: 100}, n{OK: 160})},
		"30/s": { // The second step has three tries.
			tally(n{OK: 200}, n{OK: 200}, n{OK: 600}), tally(n{OK: 100}, n{OK: 100}, n{OK: 480}),
		},
		"5/s": { // Half of the iterations fail in their first step.
			tally(n{OK: 100, Failed: 100}, n{OK: 100, Failed: 100}, n{OK: 100}),
			tally(n{OK: 50, Failed: 50}, n{OK: 50, Failed: 50}, n{OK: 80}),
		},
	} {
		e := openJob(c[0], c[1], series.Step{Name: "a"}, series.Step{Name: "b"})
		e.Judge(conditions(t, e.WarmUp, "rate{step:b} > 1/s", "rate > 1/s"))
		lines := e.Thresholds[len(e.Thresholds)-2:]
		require.Equal(t, want, lines[0].Seen)
		require.Equal(t, lines[1].Seen, results.RateText(e.Document().Measured.Rate), "all views agree")
	}
}

// The lost worker has reported the steps of 40 iterations, but not their ends.
func TestTheStepsOfALostWorkerCountForTheRate(t *testing.T) {
	tally := func(iterations, steps uint64) stats.Tally {
		sent := stats.Counts{OK: steps}
		return stats.Tally{
			Counts: stats.Counts{OK: iterations}, Requests: &stats.Requests{Counts: sent},
			Steps: stats.Steps{{Name: "a", Counts: sent}},
		}
	}
	e := openJob(tally(160, 200), tally(60, 100), series.Step{Name: "a"})
	e.Result.Lost = []protocol.LostStream{{}}
	e.Judge(conditions(t, e.WarmUp, "rate > 1/s"))
	require.Equal(t, "10/s", results.RateText(e.Document().Measured.Rate))
}

func TestAShareOfAPartWithoutRequestsDoesNotHold(t *testing.T) {
	all := stats.Tally{Counts: stats.Counts{OK: 200}}
	e := openJob(all, stats.Tally{Counts: stats.Counts{OK: 100}}, series.Step{Name: "b"})
	e.Judge(conditions(t, e.WarmUp, "rate{step:b} > 95%"))
	require.Equal(t, exitcode.Failed, e.ExitCode(), e.printed(false))
}
