package compare

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// journeys returns the result of a one-minute job whose workflows have the steps "browse" and "pay". The times of the
// step "pay" of the first workflow are multiplied by slower.
func journeys(random *rand.Rand, slower float64, workflows ...string) *results.Document {
	e := outcome.Ending{
		Result: &protocol.JobResult{State: protocol.JobCompleted},
		Course: series.New(series.Config{Window: time.Second}), // the job's time series
	}
	for _, name := range workflows {
		e.Result.Workflows = append(e.Result.Workflows, protocol.WorkflowResult{Workflow: name})
		tags := map[string]results.Tags{"pay": {"team": "bank"}}
		e.Plan = append(e.Plan, results.Plan{Workflow: name, StepTags: tags})
	}
	for k := range int64(60) {
		window := stats.Window{K: 1000 + k, Revision: 1}
		for i, name := range workflows {
			p := stats.Part{Datacenter: "dc", Workflow: name}
			for range 20 {
				var whole time.Duration
				for _, step := range []string{"browse", "pay"} {
					took := time.Duration(math.Exp(3+0.2*random.NormFloat64()) * float64(time.Millisecond))
					if step == "pay" && i == 0 {
						took = time.Duration(slower * float64(took))
					}
					s := stats.Sample{Status: 200, Latency: took, Service: took}
					p.Tally.Step(step, s)
					p.Tally.Request(s)
					whole += took
				}
				p.Tally.Sent(stats.Sample{Latency: whole, Service: whole})
			}
			w := &e.Result.Workflows[i]
			w.Count("dc", &p.Tally)
			w.Totals, _ = w.Totals.Add(p.Tally.Counts)
			window.Parts = append(window.Parts, p)
		}
		e.Course.Callbacks().Windows([]stats.Window{window})
	}
	e.Course.Callbacks().Final(*e.Result)
	return e.Document()
}

func TestStepsTagsAndIterationsAreCompared(t *testing.T) {
	for _, workflows := range [][]string{{"buy"}, {"buy", "other"}} {
		random := rand.New(rand.NewPCG(5, 6))
		c := Of(journeys(random, 1, workflows...), journeys(random, 2, workflows...))
		for limit, exceeded := range map[string]int{
			"p95{step:pay} > +10%": 1, "p95{buy, step:pay} > +10%": 1, "p95{team:bank} > +10%": 1,
			"iteration_p95 > +10%": 1, "iteration_p95{buy} > +10%": 1,
			"p95{step:browse} > +10%": 0, "p95{step:pay} > +200%": 0, "error_rate{step:pay} > +1%": 0,
		} {
			v := verdictOf(t, c, limit)
			require.Len(t, v.Exceeded, exceeded, limit)
			require.Empty(t, v.Undecided, limit)
		}
		for _, limit := range []string{"p95{step:no}", "p95{team:no}", "p95{no}", "iteration_p95{step:pay}"} {
			l, err := ParseLimit(limit + " > +10%")
			require.NoError(t, err)
			_, err = c.Judge([]Limit{l})
			require.ErrorIs(t, err, ErrNotMeasured)
		}
		require.Regexp(t, `iteration_p95 .* worse\n(?s:.*)buy, step pay\n(.*\n){2}p95 .* worse`, c.Text())
		require.Contains(t, c.Markdown(), "buy, step pay")
	}
}
