package steps_test

import (
	"context"
	nethttp "net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/http"
	"github.com/windtunnel/windtunnel/core/load/steps"
	"github.com/windtunnel/windtunnel/core/stats"
)

// pausingEnv calls a function at the start of each pause.
type pausingEnv struct {
	realClockEnv
	onPause func()
}

func (e pausingEnv) Sleep(ctx context.Context, d time.Duration) error {
	e.onPause()
	return e.realClockEnv.Sleep(ctx, d)
}

func TestAPollIsRecordedBeforeItsStepEnds(t *testing.T) {
	server := httptest.NewServer(nethttp.NotFoundHandler())
	defer server.Close()
	target := load.Target{Method: "GET", URL: server.URL, Timeout: time.Minute}
	target.Iteration = &load.Iteration{Steps: []load.Step{
		{Name: "wait", Target: target, Tries: 2, TryPause: load.MaxPause},
	}}
	engine, err := steps.New(http.Config{})
	require.NoError(t, err)
	var tally load.Tally
	var polling, stopped stats.Tally
	ctx, stop := context.WithCancel(t.Context())
	env := pausingEnv{realClockEnv{booted: time.Now()}, func() {
		tally.Drain(&polling)
		stop()
	}}
	plan := load.WithUsers(load.Stage{From: 1, To: 1, For: time.Hour})
	require.ErrorIs(t, engine.Run(ctx, env, load.Assignment{Plan: plan, Target: target}, &tally), context.Canceled)
	tally.Drain(&stopped)

	early := polling.InRequests()
	require.Equal(t, []uint64{1, 1, 1, 0},
		[]uint64{early.Counts.Started, early.Counts.Held, early.Measures.Latency.Count(), early.Counts.Sent()})
	require.Equal(t, stats.Counts{OK: 1, Settled: 1}, stopped.InRequests().Counts, "the poll had its response")
	require.Zero(t, stopped.Requests.Measures.Latency.Count())
	require.EqualValues(t, 1, stopped.Counts.Interrupted)
}

// beginnings records when the iteration of each step was planned, according to the step's sample.
type beginnings struct {
	load.Tally
	all []core.Instant
}

func (b *beginnings) Step(_ string, s load.Sample) { b.all = append(b.all, s.Planned.Add(-s.Offset)) }

func TestEachRequestKnowsWhenItsIterationWasPlanned(t *testing.T) {
	server := httptest.NewServer(nethttp.NotFoundHandler())
	defer server.Close()
	target := load.Target{Method: "GET", URL: server.URL, Timeout: time.Minute}
	target.Iteration = &load.Iteration{Steps: []load.Step{{Name: "wait", Target: target, Tries: 3}}}
	engine, err := steps.New(http.Config{})
	require.NoError(t, err)
	env, seen := realClockEnv{booted: time.Now()}, &beginnings{}
	plan := load.WithUsers(load.Stage{From: 1, To: 1, For: time.Hour})
	plan.Iterations = 1
	require.NoError(t, engine.Run(t.Context(), env, load.Assignment{Plan: plan, Target: target}, seen))
	require.Len(t, seen.all, 5, "two of the three polls are recorded twice")
	require.Len(t, slices.Compact(seen.all), 1)
}
