package arrivals_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/arrivals"
	"github.com/windtunnel/windtunnel/core/stats"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// machine implements the part of core.Env that Run needs, with the clock of package time.
type machine struct {
	core.Env
	booted time.Time
}

func (m machine) Now() core.Instant { return core.Instant(time.Since(m.booted)) }

func (m machine) Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func target() load.Target {
	return load.Target{Method: "GET", URL: "http://127.0.0.1/", Timeout: time.Second}
}

func TestEachArrivalOfThePlanRunsOnceUnderItsNumber(t *testing.T) {
	parts, err := load.Plan{Rate: load.PerSecond(5000), Duration: 100 * time.Millisecond}.Split([]uint32{1, 2})
	require.NoError(t, err)
	var mu sync.Mutex
	seen := map[uint64]int{}
	var tally load.Tally
	for _, part := range parts {
		m := machine{booted: time.Now()}
		a := load.Assignment{Plan: part, Target: target()}
		require.NoError(t, arrivals.Run(t.Context(), m, a, &tally, func(a arrivals.Arrival) {
			mu.Lock()
			defer mu.Unlock()
			seen[a.Number]++
			tally.Done(load.Sample{Planned: a.Planned, Sent: a.Planned, End: m.Now()})
		}, func() {}))
	}
	require.Len(t, seen, 500)
	for n := range uint64(500) {
		require.Equal(t, 1, seen[n], "arrival %d", n)
	}
	var counted stats.Tally
	position, ok := tally.Drain(&counted)
	require.True(t, ok)
	require.EqualValues(t, 500, position)
	require.EqualValues(t, 500, counted.Counts.OK)
}

func TestWhatIsInFlightIsAbandonedWhenTheDrainTimeIsOver(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	flying, abandon := context.WithCancel(context.Background())
	var tally load.Tally
	a := load.Assignment{Plan: load.Plan{Rate: load.PerSecond(100), Duration: time.Hour}, Target: target()}
	err := arrivals.Run(ctx, machine{booted: time.Now()}, a, &tally, func(arrivals.Arrival) {
		cancel()
		<-flying.Done() // it would wait forever
		tally.Done(load.Sample{Outcome: stats.Unknown})
	}, abandon)
	require.ErrorIs(t, err, context.Canceled)
	var counted stats.Tally
	position, _ := tally.Drain(&counted)
	require.Equal(t, position, counted.Counts.Unknown)
}

func TestUsersRunTheirIterationsOneAfterAnother(t *testing.T) {
	plan := load.WithUsers(load.Stage{From: 3, To: 3, For: time.Hour})
	plan.Iterations = 20
	var mu sync.Mutex
	seen, busy := map[uint64]bool{}, map[uint64]bool{}
	var tally load.Tally
	a := load.Assignment{Plan: plan, Target: target()}
	require.NoError(t, arrivals.Run(t.Context(), machine{booted: time.Now()}, a, &tally, func(a arrivals.Arrival) {
		user := a.Number % 3
		mu.Lock()
		seen[a.Number] = true
		if busy[user] {
			t.Errorf("user %d has two iterations at once", user)
		}
		busy[user] = true
		mu.Unlock()
		mu.Lock()
		busy[user] = false
		mu.Unlock()
		tally.Done(load.Sample{})
	}, func() {}))
	require.Len(t, seen, 60)
}

func TestUsersStopWithTheirContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	var tally load.Tally
	a := load.Assignment{Plan: load.WithUsers(load.Stage{From: 2, To: 2, For: time.Hour}), Target: target()}
	err := arrivals.Run(ctx, machine{booted: time.Now()}, a, &tally, func(arrivals.Arrival) {
		cancel()
		tally.Done(load.Sample{})
	}, func() {})
	require.ErrorIs(t, err, context.Canceled)
}

// Assignment.Gate is a function that refuses iterations, for example once the worker has lost its lease. It must also
// stop users who have no pause, although they start their next iteration without going through the pacer.
func TestUsersWithoutAPauseStopWhenTheGateRefuses(t *testing.T) {
	plan := load.WithUsers(load.Stage{From: 1, To: 1, For: time.Hour})
	plan.Iterations = 100
	var done atomic.Int64
	var tally load.Tally
	refused := errors.New("no lease")
	a := load.Assignment{Plan: plan, Target: target(), Gate: func() error {
		if done.Load() >= 5 {
			return refused
		}
		return nil
	}}
	err := arrivals.Run(t.Context(), machine{booted: time.Now()}, a, &tally, func(arrivals.Arrival) {
		done.Add(1)
		tally.Done(load.Sample{})
	}, func() {})
	require.ErrorIs(t, err, refused)
	require.EqualValues(t, 5, done.Load())
}

func TestAUsersOwnPauseIsAddedToThePlansPause(t *testing.T) {
	plan := load.WithUsers(load.Stage{From: 1, To: 1, For: time.Hour})
	plan.Iterations, plan.Pause = 3, time.Second
	synctest.Test(t, func(t *testing.T) {
		var planned []time.Duration
		a := load.Assignment{Plan: plan, Target: target()}
		require.NoError(t, arrivals.Run(t.Context(), machine{booted: time.Now()}, a, new(load.Tally),
			func(a arrivals.Arrival) {
				planned = append(planned, time.Duration(a.Planned))
				if len(planned) == 1 {
					a.PauseAfter(5 * time.Second)
				}
			}, func() {}))
		require.Equal(t, []time.Duration{0, 6 * time.Second, 7 * time.Second}, planned)
	})
	require.NotPanics(t, func() { arrivals.Arrival{}.PauseAfter(time.Second) }, "in an open plan")
}
