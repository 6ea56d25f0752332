package check_test

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// Common mistakes of beginners: each one fails the run with a message that says what to write instead.

func TestWorldNotCreatedByTheRunIsRefused(t *testing.T) {
	o := run(func(*check.Run) {
		w := sim.NewWorld(sim.Config{})
		w.Workload(w.AddNode("n1", nil), "work", func(core.Env) { panic("a bug") })
		w.Run()
	})
	require.NotNil(t, o.Failure)
	assert.Regexp(t, `^sim/check/mistakes_test.go:\d+$`, o.Failure.Key)
	assert.Contains(t, o.Failure.Message, "make it with the check's Run: r.World(sim.Config{})")
}

func TestUnexportedFieldOfAMessageFailsAtTheUsersLine(t *testing.T) {
	type request struct{ id string }
	const take rpc.Method[request, int] = "take"
	o := run(func(r *check.Run) {
		inTask(r, func(env core.Env) { _, _ = take.Call(env.Context(), nil, "n2:1", request{id: "a"}) })
	})
	require.NotNil(t, o.Failure)
	assert.Regexp(t, `^sim/check/mistakes_test.go:\d+$`, o.Failure.Key)
	assert.Contains(t, o.Failure.Message, "request.id is not exported")
}

func TestAssertionOnTestingTInsteadOfTheRunSaysWhatToWrite(t *testing.T) {
	inner := new(testing.T)
	o := run(func(r *check.Run) { inTask(r, func(core.Env) { inner.FailNow() }) })
	require.NotNil(t, o.Failure)
	assert.Equal(t, "exit of n1/work", o.Failure.Key)
	assert.Contains(t, o.Failure.Message, "require.Equal(r, ...), not (t, ...)")
}

func TestAFailureWarnsAboutContextAfterFunc(t *testing.T) {
	o := run(func(r *check.Run) {
		inTask(r, func(env core.Env) {
			ctx, cancel := env.WithCancel(env.Context())
			defer cancel()
			called := false
			stop := context.AfterFunc(ctx, func() {})
			defer stop()
			require.True(r, called)
		})
	})
	require.NotNil(t, o.Failure)
	assert.Regexp(t, `warning: context.AfterFunc at mistakes_test.go:\d+ calls its function on a goroutine`,
		o.Failure.Message)
}

func TestAWaitUnderARealDeadlineFails(t *testing.T) {
	for name, test := range map[string]struct {
		under func(core.Env) (context.Context, context.CancelFunc)
		want  string
	}{
		"timeout": {func(env core.Env) (context.Context, context.CancelFunc) {
			return context.WithTimeout(env.Context(), time.Hour)
		}, `warning: context.WithTimeout at mistakes_test.go:\d+ counts real time.*use env.WithTimeout`},
		"deadline": {func(env core.Env) (context.Context, context.CancelFunc) {
			return context.WithDeadline(env.Context(), time.Now().Add(time.Hour))
		}, `warning: context.WithDeadline at mistakes_test.go:\d+ counts real time`},
		"without the Env": {func(core.Env) (context.Context, context.CancelFunc) {
			return context.WithTimeout(context.Background(), time.Hour)
		}, `mistakes_test.go:\d+ waits under a deadline of the machine's clock.*\nuse env.WithTimeout`},
	} {
		o := run(func(r *check.Run) {
			inTask(r, func(env core.Env) {
				ctx, cancel := test.under(env)
				defer cancel()
				_ = env.NewSignal().Wait(ctx, core.Forever)
			})
		})
		require.NotNil(t, o.Failure, name)
		assert.Regexp(t, `^real deadline at mistakes_test.go:\d+$`, o.Failure.Key, name)
		assert.Regexp(t, test.want, o.Failure.Message, name)
	}
}

// Blocking natively means waiting outside the simulator, for example on a Go channel.
func TestRunThatBlocksNativelyFailsAndEndsItsBody(t *testing.T) {
	release := make(chan struct{})
	defer close(release)
	after, deferred := false, false
	o := run(func(r *check.Run) {
		defer func() { deferred = true }()
		w := r.World(sim.Config{StepLimit: time.Millisecond})
		w.Workload(w.AddNode("n1", nil), "work", func(core.Env) { <-release })
		w.Run()
		after = true
	})
	require.NotNil(t, o.Failure)
	assert.True(t, o.Failure.Blocked)
	assert.Regexp(t, `^sim/check/mistakes_test.go:\d+$`, o.Failure.Key)
	assert.Equal(t, "n1/work", o.Failure.Who)
	assert.Contains(t, o.Failure.Message, "it waits in a channel")
	assert.False(t, after)
	assert.True(t, deferred)
}

func TestDeferredCallThatBlocksNativelyFailsTheRun(t *testing.T) {
	release := make(chan struct{})
	defer close(release)
	o := run(func(r *check.Run) {
		w := r.World(sim.Config{StepLimit: time.Millisecond})
		w.AddNode("n2", func(env core.Env) {
			defer func() { <-release }()
			_ = env.Sleep(env.Context(), core.Forever)
		})
		w.Workload(w.AddNode("n1", nil), "work", func(env core.Env) { _ = env.Sleep(env.Context(), time.Second) })
		w.Run()
	})
	require.NotNil(t, o.Failure)
	assert.Contains(t, o.Failure.Message, "task n2/boot")
}

func TestDeferredCallsOfACrashedTaskDoNotAffectTheRun(t *testing.T) {
	disk, boots := "", []string{}
	o := run(func(r *check.Run) {
		w := r.World(sim.Config{})
		db := w.AddNode("db", func(env core.Env) {
			boots = append(boots, disk)
			disk = "in use"
			defer func() { assert.Fail(r, "after the run") }()
			defer func() { disk = "closed" }()
			_ = env.Sleep(env.Context(), core.Forever)
		})
		w.Workload(w.AddNode("n1", nil), "work", func(env core.Env) {
			_ = env.Sleep(env.Context(), time.Second)
			db.Restart()
			_ = env.Sleep(env.Context(), time.Second)
		})
		w.Run()
		assert.Equal(r, []string{"", "in use"}, boots)
		assert.Equal(r, "in use", disk, "the process that runs at the end is killed, too")
	})
	assert.Nil(t, o.Failure)
	assert.Equal(t, "closed", disk, "no task is left behind")
}

func TestBodyThatWaitsForADeferredCallFails(t *testing.T) {
	o := run(func(r *check.Run) {
		w := r.World(sim.Config{StepLimit: time.Millisecond})
		closed := make(chan struct{})
		w.AddNode("db", func(env core.Env) {
			defer close(closed)
			_ = env.Sleep(env.Context(), core.Forever)
		})
		w.Workload(w.AddNode("n1", nil), "work", func(core.Env) {})
		w.Run()
		<-closed
	})
	require.NotNil(t, o.Failure)
	assert.Regexp(t, `^sim/check/mistakes_test.go:\d+$`, o.Failure.Key)
	assert.Contains(t, o.Failure.Message, "the body waits for a deferred call of a task")
}

func TestBodyMayWaitForItsOwnGoroutines(t *testing.T) {
	o := run(func(r *check.Run) {
		w := r.World(sim.Config{StepLimit: time.Millisecond})
		w.Workload(w.AddNode("n1", nil), "work", func(core.Env) {})
		w.Run()
		computed := make(chan struct{})
		time.AfterFunc(500*time.Millisecond, func() { close(computed) })
		<-computed
		assert.Fail(r, "wrong result")
	})
	require.NotNil(t, o.Failure)
	assert.Contains(t, o.Failure.Message, "wrong result")
}

func TestTasksAreKeptWhileAGoroutineOfTheBodyComputes(t *testing.T) {
	var unwound atomic.Bool
	o := run(func(r *check.Run) {
		w := r.World(sim.Config{StepLimit: time.Millisecond})
		w.AddNode("db", func(env core.Env) {
			defer unwound.Store(true)
			_ = env.Sleep(env.Context(), core.Forever)
		})
		w.Workload(w.AddNode("n1", nil), "work", func(env core.Env) { _ = env.Sleep(env.Context(), time.Second) })
		w.Run()
		var computing sync.WaitGroup
		computing.Go(func() {
			for begun := time.Now(); !unwound.Load() && time.Since(begun) < 400*time.Millisecond; {
				runtime.Gosched()
			}
		})
		computing.Wait()
	})
	assert.Nil(t, o.Failure)
}
