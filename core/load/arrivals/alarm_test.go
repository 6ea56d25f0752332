package arrivals

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
)

// sleeper is an Env that sleeps with Go's own timers.
type sleeper struct{ core.Env }

func (sleeper) Sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func TestAnAlarmEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	a := newAlarm(ctx, sleeper{})
	defer a.close()
	before := time.Now()
	a.wait(ctx, time.Millisecond)
	require.GreaterOrEqual(t, time.Since(before), time.Millisecond, "never early")
	go cancel()
	a.wait(ctx, time.Hour)
	a.wait(ctx, time.Hour)
	require.Error(t, ctx.Err())
}

// An alarm wakes the pacer, the task that starts requests at their planned times. With this many alarms, some block
// their threads while they sleep, and others do not. None may return early.
func TestManyAlarmsAreNeverEarly(t *testing.T) {
	var all sync.WaitGroup
	for range 2 * runtime.GOMAXPROCS(0) {
		all.Go(func() {
			a := newAlarm(t.Context(), sleeper{})
			defer a.close()
			for _, d := range []time.Duration{0, 100 * time.Microsecond, 900 * time.Microsecond, 2 * time.Millisecond} {
				before := time.Now()
				a.wait(t.Context(), d)
				assert.GreaterOrEqual(t, time.Since(before), d)
			}
		})
	}
	all.Wait()
}

// BenchmarkAlarm reports how late the pacer wakes, in microseconds, compared with Go's own timers.
func BenchmarkAlarm(b *testing.B) {
	a := newAlarm(b.Context(), sleeper{})
	defer a.close()
	for name, wait := range map[string]func(d time.Duration){
		"alarm": func(d time.Duration) { a.wait(b.Context(), d) },
		"timer": func(d time.Duration) { _ = sleeper{}.Sleep(b.Context(), d) },
	} {
		b.Run(name, func(b *testing.B) {
			var late []time.Duration
			for b.Loop() {
				const d = 300 * time.Microsecond
				before := time.Now()
				wait(d)
				late = append(late, time.Since(before)-d)
			}
			slices.Sort(late)
			b.ReportMetric(float64(late[len(late)/2].Microseconds()), "late-p50-µs")
			b.ReportMetric(float64(late[len(late)*99/100].Microseconds()), "late-p99-µs")
			b.ReportMetric(0, "ns/op")
		})
	}
}
