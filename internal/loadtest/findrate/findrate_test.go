package findrate

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
	"github.com/windtunnel/windtunnel/internal/loadtest/ratesearch"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

func TestCriteriaAreJoinedByAnd(t *testing.T) {
	for text, want := range map[string][]string{
		"p99 < 1s":                               {"p99 < 1s"},
		"p99 < 1s and error_rate < 1%":           {"p99 < 1s", "error_rate < 1%"},
		"p99 < 1s AND p50 < 9ms && avg<1s":       {"p99 < 1s", "p50 < 9ms", "avg<1s"},
		"p99{search and buy} < 1s and p50 < 9ms": {"p99{search and buy} < 1s", "p50 < 9ms"},
	} {
		require.Equal(t, want, SplitCriteria(text), text)
	}
}

func TestWorkflowsKeepTheirPartsOfTheLoad(t *testing.T) {
	job, err := jobfile.Parse("job.yaml", []byte(`
name: mix
target: http://127.0.0.1:1
rate: 100/s
duration: 30s
windows: {size: 5s}
workflows:
  - {name: browse, weight: 7, http: {url: /products}}
  - {name: search, weight: 3, http: {url: /search}}
  - {name: health, stages: ['0..5/m:30s'], http: {url: /health}}
`))
	require.NoError(t, err)
	l, err := NewLoad(job.Spec)
	require.NoError(t, err)
	require.InDelta(t, 100+5.0/60, l.Rate, 1e-9)
	require.Equal(t, "requests", l.Unit())
	spec := l.Next(10*l.Rate, time.Minute)
	arrivals := make([]float64, 3)
	for i, w := range spec.Workflows {
		require.NoError(t, w.Plan.Validate())
		arrivals[i] = float64(w.Plan.Arrivals())
	}
	require.InDelta(t, 42_000, arrivals[0], 5)
	require.InDelta(t, 18_000, arrivals[1], 5)
	require.InDelta(t, 50, arrivals[2], 1)
	require.Zero(t, spec.Windows, "a step may be short, so it uses the default windows")
	require.Equal(t, uint64(100), job.Spec.Workflows[0].Plan.Rate.Count, "the job stays as it was")
	l.Next(l.Rate, time.Minute)
	for i, w := range l.Next(l.Rate, time.Second).Workflows {
		require.InDelta(t, 1.1*arrivals[i], w.Plan.Number(0), 1, "arrival numbers continue from the previous steps")
	}
}

func TestRatesHaveThreeDigits(t *testing.T) {
	for rate, want := range map[float64]string{
		0: "0/s", 0.12345: "0.123/s", 1.999: "2/s", 12.34: "12.3/s", 199.6: "200/s", 45_678: "45700/s",
	} {
		require.Equal(t, want, results.PerSecond(rate))
		if rate > 0 {
			r := rateOf(Rounded(rate))
			require.NoError(t, load.Plan{Rate: r, Duration: time.Second}.Validate())
			require.InEpsilon(t, Rounded(rate), float64(r.Count)/r.Per.Seconds(), 1e-4)
		}
	}
}

func TestWindowsWithoutAllOfTheLoadAreLeftOut(t *testing.T) {
	var w Windows
	for k := int64(100); k < 120; k++ {
		w.Add([]stats.Window{{K: k, Revision: 2}, {K: k, Revision: 1}})
	}
	windows, count := w.steady(time.Second/4, 600*time.Millisecond, 3*time.Second)
	require.Equal(t, 9, count)
	require.Len(t, windows, count)
	require.EqualValues(t, 103, windows[0].K, "the warm-up ends within the third window")
	require.EqualValues(t, 111, windows[8].K, "the load ends within the next window")
	require.EqualValues(t, 2, windows[0].Revision)
}

func TestTheSummarySaysWhatPreventsAHigherRate(t *testing.T) {
	h := &results.HighestRate{Steps: []results.RateStep{
		{Rate: 100, Answered: 100, Result: results.StepHolds},
		{Rate: 400, Answered: 200, Result: results.StepExceeds, Reason: "p99 was 2s"},
		{Rate: 220, Answered: 200, Requests: 900, Result: results.StepExceeds, Reason: "p99 was 300ms"},
		{Rate: 150, Answered: 150, Result: results.StepLate, Reason: "the generator was 1s late", Processors: 0.9},
	}}
	Summarize(h, ratesearch.Decision{
		State: ratesearch.Found, Estimate: ratesearch.Estimate{Rate: 200.4, Low: 195, High: 207},
	}, false)
	require.Equal(t, []any{200.0, 195.0, 207.0, results.LimitTarget}, []any{h.Rate, h.Low, *h.High, h.Limit})
	require.Equal(t, "at 220/s: p99 was 300ms; the target responded to 200/s", h.Reason)
	Summarize(h, ratesearch.Decision{
		State: ratesearch.GeneratorLimited, Estimate: ratesearch.Estimate{Rate: 100, Low: 100, High: math.Inf(1)},
	}, false)
	require.Nil(t, h.High)
	require.Equal(t, "at 150/s: the generator was 1s late; it used 90 % of this machine's CPU time", h.Reason)
	Summarize(h, ratesearch.Decision{State: ratesearch.Searching}, true)
	require.Equal(t, results.LimitStopped, h.Limit)
}
