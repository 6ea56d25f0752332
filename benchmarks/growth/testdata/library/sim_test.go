// Package library calls the supported packages. The work of each test is proportional to -size.
package library

import (
	"context"
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/blocking"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
	"github.com/windtunnel/windtunnel/sim/trace"
)

var size = flag.Int("size", 1, "the size of the input")

// simulate makes three runs of a World.
func simulate(t *testing.T, build func(r *check.Run, w *sim.World)) {
	simtest.CheckWith(t, simtest.Options{Seeds: 3, Parallel: 1, TwinEvery: -1, Probed: -1}, func(r *check.Run) {
		w := r.World(sim.Config{StepLimit: time.Hour, WorkloadBound: 24 * time.Hour})
		build(r, w)
		w.Run()
	})
}

// onOneNode simulates a single task.
func onOneNode(t *testing.T, task func(r *check.Run, env core.Env)) {
	simulate(t, func(r *check.Run, w *sim.World) {
		w.Workload(w.AddNode("a", nil), "main", func(env core.Env) { task(r, env) })
	})
}

// inTasks runs a function in size tasks, and waits for them.
func inTasks(env core.Env, task func()) {
	all := blocking.NewWaitGroup(env)
	for range *size {
		all.Add(1)
		env.Go("task", func() { task(); all.Done() })
	}
	_ = all.Wait(env.Context())
}

func sleep(env core.Env, d time.Duration) { _ = env.Sleep(env.Context(), d) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestWorkloads(t *testing.T) {
	simulate(t, func(_ *check.Run, w *sim.World) {
		node := w.AddNode("a", nil)
		for range *size {
			w.Workload(node, "user", func(env core.Env) { sleep(env, time.Second) })
		}
	})
}

func TestTasks(t *testing.T) {
	onOneNode(t, func(_ *check.Run, env core.Env) { inTasks(env, func() { sleep(env, time.Second) }) })
}

func steps(env core.Env) {
	for range *size {
		sleep(env, time.Millisecond)
	}
}

func TestSteps(t *testing.T) { onOneNode(t, func(_ *check.Run, env core.Env) { steps(env) }) }

func TestKeptEvents(t *testing.T) {
	w := sim.NewWorld(sim.Config{Keep: trace.All})
	w.Workload(w.AddNode("a", nil), "main", steps)
	require.Nil(t, w.Run())
	require.Greater(t, len(w.Trace()), *size)
}

func TestRuns(t *testing.T) {
	simtest.CheckWith(t, simtest.Options{Seeds: *size, Parallel: 1, TwinEvery: -1, Probed: -1}, func(r *check.Run) {
		w := r.World(sim.Config{})
		for _, name := range []string{"a", "b"} {
			w.Workload(w.AddNode(name, nil), "main", func(env core.Env) { sleep(env, time.Second) })
		}
		w.Run()
	})
}

// TestFailure fails if its last step is delayed, and so has to be shrunk and reported.
func TestFailure(t *testing.T) {
	simtest.CheckWith(t, simtest.Options{Seeds: 1000, Parallel: 1, TwinEvery: -1, Probed: -1}, func(r *check.Run) {
		w := r.World(sim.Config{})
		w.Workload(w.AddNode("a", nil), "main", func(env core.Env) {
			steps(env)
			w.Workload(w.Node("a"), "last", func(env core.Env) {
				before := w.Now()
				sleep(env, time.Second)
				require.Equal(r, time.Second, w.Now()-before, "the planted bug")
			})
		})
		w.Run()
	})
}

func TestTimeouts(t *testing.T) {
	onOneNode(t, func(_ *check.Run, env core.Env) {
		var all []context.CancelFunc
		for range *size {
			_, cancel := env.WithTimeout(env.Context(), time.Hour)
			all = append(all, cancel)
		}
		for _, cancel := range all {
			cancel()
		}
	})
}

func TestLockWaiters(t *testing.T) {
	onOneNode(t, func(_ *check.Run, env core.Env) {
		lock := env.NewLocker()
		inTasks(env, func() {
			for range 3 {
				lock.Lock()
				env.Yield("locked")
				lock.Unlock()
			}
		})
	})
}

func TestRestarts(t *testing.T) {
	simulate(t, func(_ *check.Run, w *sim.World) {
		server := w.AddNode("a", func(env core.Env) { must(env.Listen("tcp", "a:1")); sleep(env, time.Hour) })
		for i := range *size {
			w.After(time.Duration(2*i+1)*time.Second, "crash", server.Crash)
			w.After(time.Duration(2*i+2)*time.Second, "restart", server.Restart)
		}
		w.Workload(w.AddNode("b", nil), "wait", func(env core.Env) { sleep(env, time.Duration(2**size+1)*time.Second) })
	})
}

func TestGroup(t *testing.T) {
	onOneNode(t, func(_ *check.Run, env core.Env) {
		g := core.NewGroup(env, env.Context())
		for range *size {
			g.Go("task", func(ctx context.Context) error { return env.Sleep(ctx, time.Hour) })
		}
		sleep(env, time.Second)
		g.Cancel()
		_ = g.Wait()
	})
}

func TestQueueWaiters(t *testing.T) {
	onOneNode(t, func(_ *check.Run, env core.Env) {
		q := blocking.NewQueue[int](env, 1)
		env.Go("producer", func() {
			sleep(env, time.Second)
			for q.Put(env.Context(), 1) == nil {
			}
		})
		inTasks(env, func() { must(q.Take(env.Context())) })
		q.Close()
	})
}

func TestRWLockWaiters(t *testing.T) {
	onOneNode(t, func(r *check.Run, env core.Env) {
		lock := blocking.NewRWLock(env)
		inTasks(env, func() {
			require.NoError(r, lock.Lock(env.Context()))
			sleep(env, time.Millisecond)
			lock.Unlock()
			require.NoError(r, lock.RLock(env.Context()))
			lock.RUnlock()
		})
	})
}

func TestCondWaiters(t *testing.T) {
	onOneNode(t, func(r *check.Run, env core.Env) {
		lock, open := env.NewLocker(), false
		cond := blocking.NewCond(env, lock)
		env.Go("opener", func() {
			sleep(env, time.Minute)
			lock.Lock()
			defer lock.Unlock()
			open = true
			cond.Broadcast()
		})
		inTasks(env, func() {
			lock.Lock()
			defer lock.Unlock()
			for !open {
				require.NoError(r, cond.Wait(env.Context()))
			}
		})
	})
}

func TestSelectCases(t *testing.T) {
	onOneNode(t, func(r *check.Run, env core.Env) {
		var cases []blocking.Case
		var last *blocking.Queue[int]
		for range *size {
			last = blocking.NewQueue[int](env, 1)
			cases = append(cases, last.Taking(new(int)))
		}
		for range 10 {
			env.Go("producer", func() { sleep(env, time.Second); must(last.TryPut(1)) })
			must(blocking.Select(env.Context(), env, cases...))
		}
	})
}

func TestFiles(t *testing.T) {
	onOneNode(t, func(r *check.Run, env core.Env) {
		disk := sim.DiskOf(env)
		for i := range *size {
			file := must(disk.Create("new"))
			must(file.WriteAt([]byte("content"), 0))
			require.NoError(r, file.Sync())
			require.NoError(r, file.Close())
			require.NoError(r, disk.Rename("new", fmt.Sprint("file-", i)))
			require.NoError(r, disk.Sync())
		}
		for _, name := range must(disk.Names()) {
			require.NoError(r, disk.Remove(name))
		}
	})
}

func TestFileBytes(t *testing.T) {
	onOneNode(t, func(r *check.Run, env core.Env) {
		file, page := must(sim.DiskOf(env).Create("log")), make([]byte, 64<<10)
		for at := 0; at < *size; at += len(page) {
			must(file.WriteAt(page, int64(at)))
			require.NoError(r, file.Sync())
		}
	})
}

func TestOverwrites(t *testing.T) {
	onOneNode(t, func(r *check.Run, env core.Env) {
		file, page := must(sim.DiskOf(env).Create("log")), make([]byte, 512)
		for i := range *size {
			must(file.WriteAt(page, int64(i*len(page))))
			must(file.WriteAt(page[:8], 0))
			require.NoError(r, file.Sync())
		}
	})
}

func TestUnsyncedWrites(t *testing.T) {
	simulate(t, func(r *check.Run, w *sim.World) {
		node := w.AddNode("a", func(env core.Env) {
			file, page := must(sim.DiskOf(env).Create("log")), make([]byte, 512)
			require.NoError(r, sim.DiskOf(env).Sync())
			for i := range *size {
				must(file.WriteAt(page, int64(i*len(page))))
			}
		})
		w.After(time.Hour, "crash", node.Crash)
		w.Workload(w.AddNode("b", nil), "wait", func(env core.Env) { sleep(env, 2*time.Hour) })
	})
}
