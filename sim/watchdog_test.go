package sim

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// A task blocks natively if it waits in Go's own channels or locks, which the simulator cannot see. The watchdog must
// then abort the World.
func TestWorldWhoseTaskBlocksNativelyIsGivenUp(t *testing.T) {
	need.Long(t)
	release := make(chan struct{})
	var mutex sync.Mutex
	var rw sync.RWMutex
	var group sync.WaitGroup
	mutex.Lock()
	rw.Lock()
	group.Add(1)
	t.Cleanup(func() { // ends the tasks of aborted Worlds, so that no goroutine is left
		close(release)
		mutex.Unlock()
		rw.Unlock()
		group.Done()
	})
	for what, block := range map[string]func(core.Env){
		"waits in a channel": func(core.Env) { <-release },
		"waits in a select": func(core.Env) {
			select {
			case <-release:
			case <-time.After(time.Hour):
			}
		},
		"waits in a sync.Mutex":     func(core.Env) { mutex.Lock(); mutex.Unlock() }, //nolint:staticcheck // must block
		"waits in a sync.RWMutex":   func(core.Env) { rw.RLock(); rw.RUnlock() },     //nolint:staticcheck // must block
		"waits in a sync.WaitGroup": func(core.Env) { group.Wait() },
		"an endless loop?": func(core.Env) {
			for {
				select {
				case <-release:
					return
				default: //nolint:staticcheck // must spin
				}
			}
		},
	} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			w := NewWorld(Config{StepLimit: ms})
			n := w.AddNode("n", func(core.Env) {})
			w.Workload(n, "waits", func(env core.Env) { _ = env.Sleep(env.Context(), core.Forever) })
			w.Workload(n, "stuck", func(env core.Env) {
				_ = env.Sleep(env.Context(), ms)
				block(env)
			})
			f := w.Run()
			require.NotNil(t, f)
			require.True(t, f.Blocked)
			require.Equal(t, "blocked: task n/stuck", f.Key)
			require.Contains(t, f.Message, what)
			require.Contains(t, f.Stack, "sim.TestWorldWhoseTaskBlocksNativelyIsGivenUp")
			require.Equal(t, f, w.Failure())
		})
	}
}

func TestACallbackThatBlocksOutsideATaskIsReported(t *testing.T) {
	need.Long(t)
	release := make(chan struct{})
	defer close(release)
	w := NewWorld(Config{StepLimit: ms})
	w.After(ms, "stuck", func() { <-release })
	w.AddNode("n", nil)
	f := w.Run()
	require.NotNil(t, f)
	require.Equal(t, "blocked: the World, outside its tasks,", f.Key)
	require.Contains(t, f.Message, "waits in a channel")
}

// The watchdog sets the heartbeat to waiting, and the end of each step sets it back to beating.
func TestWatchdogIsSilentWhileStepsEnd(t *testing.T) {
	dog := &watchdog{every: time.Hour}
	w := NewWorld(Config{StepLimit: time.Minute})
	n := w.AddNode("n", func(core.Env) {})
	w.Workload(n, "main", func(env core.Env) {
		for range 100 {
			dog.checkWorlds()
			require.Equal(t, waiting, w.heartbeat.state.Load())
			_ = env.Sleep(env.Context(), ms)
			require.Equal(t, beating, w.heartbeat.state.Load(), "a finished step resets the heartbeat")
		}
	})
	dog.add(w)
	require.Nil(t, w.Run())
}

func TestTheStepLimitIsFiveSecondsByDefault(t *testing.T) {
	for configured, want := range map[time.Duration]time.Duration{0: 5 * time.Second, time.Minute: time.Minute} {
		w := NewWorld(Config{StepLimit: configured})
		require.Equal(t, want, w.StepLimit())
		require.Nil(t, w.Run())
	}
}

func TestReturnedIsTrueOnlyAfterRun(t *testing.T) {
	w, during := NewWorld(Config{}), true
	w.Workload(w.AddNode("n", func(core.Env) {}), "task", func(core.Env) { during = w.Returned() })
	require.False(t, w.Returned())
	require.Nil(t, w.Run())
	require.False(t, during)
	require.True(t, w.Returned())
}
