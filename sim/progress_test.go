package sim

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
)

// The World's patience with a workload that makes no progress is over only after both enough time and enough steps.
func TestPatienceNeedsTimeAndSteps(t *testing.T) {
	for _, wait := range []struct {
		name  string
		idle  time.Duration
		steps uint64
		over  bool
	}{
		{"a busy minute", time.Minute, 50_000_000, false},
		{"a quiet day", 24 * time.Hour, 90_000, false},
		{"just not yet", time.Hour - 1, 1_000_000, false},
		{"a busy hour", time.Hour, 1_000_000, true},
	} {
		require.Equal(t, wait.over, defaultPatience.isOver(wait.idle, wait.steps), wait.name)
	}
}

// Each workload waits for hours beside a busy server. A run fails only if no pending event could unblock its workload.
func TestOnlyAWorkloadThatNothingCanUnblockIsStuck(t *testing.T) {
	poll := func(env core.Env, done *bool) {
		for !*done {
			_ = env.Sleep(env.Context(), 10*time.Second)
		}
	}
	for name, run := range map[string]struct {
		limit time.Duration
		key   string // the key of the expected failure; empty: none
		work  func(w *World, env core.Env, done *bool)
	}{
		"for ever": {key: KeyStuck, work: func(_ *World, env core.Env, done *bool) { poll(env, done) }},
		"for ever, with a limit": {
			limit: 3 * time.Hour, key: KeyLimit, work: func(_ *World, env core.Env, done *bool) { poll(env, done) },
		},
		"one long sleep": {work: func(_ *World, env core.Env, _ *bool) {
			_ = env.Sleep(env.Context(), 9*time.Hour)
		}},
		"until the test helps": {work: func(w *World, env core.Env, done *bool) {
			w.After(5*time.Hour, "help", func() { *done = true })
			poll(env, done)
		}},
		"until another task has slept": {work: func(_ *World, env core.Env, done *bool) {
			env.Go("helper", func() {
				_ = env.Sleep(env.Context(), 5*time.Hour)
				*done = true
			})
			poll(env, done)
		}},
		"notified now and then": {work: func(_ *World, env core.Env, _ *bool) {
			signal := env.NewSignal()
			env.Go("helper", func() {
				for range 30 {
					_ = env.Sleep(env.Context(), 9*time.Minute)
					signal.Notify()
				}
			})
			for range 30 {
				_ = signal.Wait(env.Context(), core.Forever)
			}
		}},
	} {
		t.Run(name, func(t *testing.T) { runImpatiently(t, run.limit, run.key, run.work) })
	}
}

// runImpatiently runs a workload that counts as stuck after an hour and a thousand steps. It expects a failure with the
// key, or none if key is empty.
func runImpatiently(t *testing.T, limit time.Duration, key string, work func(*World, core.Env, *bool)) {
	t.Helper()
	w := NewWorld(Config{Stalls: Quiet(), Limit: limit}) // Quiet: no random delays
	w.patience.steps = 1000
	w.AddNode("server", func(env core.Env) {
		keepWaking(env.Context(), env, time.Second)
	})
	done := false
	w.Workload(w.AddNode("client", nil), "work", func(env core.Env) {
		work(w, env, &done)
	})
	failure := w.Run()
	if key == "" {
		require.Nil(t, failure)
		return
	}
	require.NotNil(t, failure)
	require.Equal(t, key, failure.Key)
	if key == KeyStuck {
		require.Zero(t, failure.At, "the workload has made no progress since the beginning")
		require.Contains(t, failure.Message, "no workload got anywhere since +0s")
		require.Contains(t, failure.Message, "client/work sleeps")
		require.Less(t, w.Now(), 2*time.Hour)
	}
}

// keepWaking sleeps again and again, until the context ends.
func keepWaking(ctx context.Context, env core.Env, every time.Duration) {
	for {
		if env.Sleep(ctx, every) != nil {
			return
		}
	}
}
