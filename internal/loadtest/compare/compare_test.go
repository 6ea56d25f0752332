package compare

import (
	"math"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// simulated returns the result of a minute at 50/s. The response times are lognormal, and are multiplied by slower.
// Requests fail with the probability failing.
func simulated(random *rand.Rand, slower, failing float64) *results.Document {
	course, all := series.New(series.Config{Window: time.Second}), stats.Tally{}
	for k := range int64(60) {
		p := stats.Part{Datacenter: "dc", Workflow: "wf"}
		for range 50 {
			s := stats.Sample{Outcome: stats.OK, Status: 200}
			if random.Float64() < failing {
				s.Outcome = stats.Failed
			}
			s.Latency = time.Duration(slower * math.Exp(3+0.5*random.NormFloat64()) * float64(time.Millisecond))
			p.Tally.Sent(s)
		}
		all.Merge(&p.Tally)
		course.Callbacks().Windows([]stats.Window{{K: 1000 + k, Revision: 1, Parts: []stats.Part{p}}})
	}
	p50 := float64(all.Measures.Latency.Quantile(0.5)) / 1e6
	low, high, _ := course.Intervals(series.TimeSelector{}, 0, nil)(0.5)
	return &results.Document{
		Requests: all.Counts.Sent(), OK: all.Counts.OK, Failed: all.Counts.Failed, Rate: 50, Series: course.Series(),
		Latency: results.Quantiles{
			Count: all.Counts.Sent(), P50: &p50,
			Intervals: map[string][]float64{"p50": {float64(low) / 1e6, float64(high) / 1e6}},
		},
	}
}

// Equal systems are reported as clearly (significantly) different at most about one time in 20, and a real change is
// found.
func TestOnlyRealChangesAreSignificant(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	clear := map[string]int{}
	const runs = 100
	for range runs {
		before := simulated(random, 1, 0.02)
		for name, after := range map[string]*results.Document{
			"same": simulated(random, 1, 0.02), "worse": simulated(random, 1.15, 0.06),
		} {
			for _, l := range Of(before, after).Lines {
				if l.Change != nil && l.Change.Low != nil && l.Change.Clear() {
					clear[name+" "+l.Figure]++
				}
			}
		}
	}
	t.Log(clear)
	require.LessOrEqual(t, clear["same p50"], runs/12)
	require.LessOrEqual(t, clear["same error_rate"], runs/12)
	require.Greater(t, clear["worse p50"], runs*9/10)
	require.Greater(t, clear["worse error_rate"], runs*9/10)
}

func TestLimits(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	before, after := simulated(random, 1, 0), simulated(random, 1.3, 0.1)
	for text, want := range map[string]bool{
		"p50 > +10%": true, "p50>10%": true, "p50 > 50%": false, "error_rate > +5%": true, "error_rate > 20%": false,
		"rate < -5%": false,
	} {
		require.Equal(t, want, judge(t, text, before, after)[0], text)
	}
	for text, want := range map[string]string{
		"p99": "must be a figure and a change", "p99 > 10ms": "must be a figure",
		"p98 > 10%": "must be one of error_rate",
	} {
		_, err := ParseLimit(text)
		require.ErrorContains(t, err, want)
	}
	l, err := ParseLimit("p99{login} > 10%")
	require.NoError(t, err)
	_, err = Of(before, after).Judge([]Limit{l})
	require.ErrorIs(t, err, ErrNotMeasured)
}

func TestALimitWithoutAnIntervalHasNoVerdict(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	fast, slow := simulated(random, 1, 0), simulated(random, 1.3, 0)
	fast.Workflows, slow.Workflows = []results.Workflow{{Name: "login"}}, []results.Workflow{{Name: "login"}}
	fast.Latency.Max, slow.Latency.Max, slow.Latency.Intervals = new(10.0), new(20.0), nil
	for limit, want := range map[string]string{
		"p50{login} > +10%": "each needs about 6000 requests", "p50 > +50%": "each needs about 6000 requests",
		"max > +10%": "may be chance",
	} {
		v := verdictOf(t, Of(fast, slow), limit)
		require.Empty(t, v.Exceeded)
		require.Len(t, v.Undecided, 1)
		require.Contains(t, v.Undecided[0], want)
	}
	require.Zero(t, verdictOf(t, Of(fast, slow), "max > +200%"))
}

func TestQuickErrorsDoNotPassALatencyLimit(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	healthy, refusing := simulated(random, 1, 0), simulated(random, 0.1, 0.96)
	c := Of(healthy, refusing)
	require.NotContains(t, c.Text(), "better")
	require.Len(t, verdictOf(t, c, "p50 > +10%").Exceeded, 1)
	require.Empty(t, verdictOf(t, c, "p50 > +10%", "error_rate > +99%").Exceeded)
	refusing.Series = nil
	require.Contains(t, verdictOf(t, Of(healthy, refusing), "rate < -5%").Undecided[0], "error_rate")
}

func TestPlansAreCompared(t *testing.T) {
	plan := func(load, url string) *results.Document {
		return &results.Document{Plan: []results.Plan{{Workflow: "home", Load: load, Method: "GET", URL: url}}}
	}
	a := plan("10/s for 1m", "http://127.0.0.1:80/a")
	require.Empty(t, Differences(a, plan("10/s for 1m", "https://staging:81/a")), "another host is the same plan")
	require.Equal(t, []string{"workflow home: 10/s for 1m GET /a, then 20/s for 1m GET /a"},
		Differences(a, plan("20/s for 1m", "http://127.0.0.1:80/a")))
	more := plan("10/s for 1m", "http://127.0.0.1:80/a")
	more.Plan[0].Planned = 7
	require.Equal(t, []string{"workflow home: 0 planned requests, then 7"}, Differences(a, more), "only counts differ")
	require.Equal(t, []string{"600 and 0 planned requests"}, Differences(&results.Document{Planned: 600}, a))
}

func TestResultsOfTheFirstReleasesLackErrorRatesByWorkflow(t *testing.T) {
	d, err := results.Read(filepath.Join("../../../testdata/released", "afa659d", "results.json"))
	require.NoError(t, err)
	c := Of(d, d)
	for text, want := range map[string]error{"error_rate{steady} > 1%": ErrNotMeasured, "p99{steady} > 1%": nil} {
		l, err := ParseLimit(text)
		require.NoError(t, err)
		_, err = c.Judge([]Limit{l})
		require.ErrorIs(t, err, want)
	}
}
