package envtest

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// taskChecks returns the checks of tasks, locks and randomness that every implementation of core.Env must pass. Each
// script returns the nodes to run, and gets a kit, which has assertions and can crash or stop nodes.
func taskChecks() []check {
	return []check{
		{name: "LockExcludes", script: lockExcludes},
		{name: "CancelDoesNotEndALockWait", script: cancelWhileLocking},
		{name: "RandServesAllTasks", script: randIsSafeForAllTasks},
		{name: "RareIsOneAnswerARun", script: rareIsOneAnswer},
		{name: "TasksStartTasks", script: tasksStartTasks},
		{name: "TasksDieWithTheirNode", needs: []Ability{CanCrash}, script: tasksDie},
		{name: "DeadTasksDoNothingVisible", needs: []Ability{CanCrash}, script: crashedTasksHaveNoEffect},
		{name: "StoppedNodesTasksEndInBoundedTime", needs: []Ability{CanStop}, script: stoppedTasksEnd},
	}
}

func lockExcludes(k *kit) []Node {
	const rounds = 100
	return oneNode(func(env core.Env) {
		lock, inside, total := env.NewLocker(), 0, 0
		group := core.NewGroup(env, background())
		names := []string{"w", "x", "y", "z"}
		for _, name := range names {
			group.Go(name, func(context.Context) error {
				for range rounds {
					lock.Lock()
					inside++
					k.must(inside == 1, "%d tasks hold the lock", inside)
					read := total
					env.Yield("under the lock")
					total = read + 1
					inside--
					lock.Unlock()
				}
				return nil
			})
		}
		k.mustBe(group.Wait(), nil, "group")
		k.must(total == rounds*len(names), "%d increments give a total of %d", rounds*len(names), total)
	})
}

// cancelWhileLocking cancels a context while tasks compete for a lock. Waiting for a lock has no context and cannot be
// cancelled, because locks are held only briefly. A task that waits while it holds the lock can be cancelled.
func cancelWhileLocking(k *kit) []Node {
	return oneNode(func(env core.Env) {
		ctx, cancel := env.WithCancel(env.Context())
		lock := env.NewLocker()
		var slept error
		got := false
		lock.Lock()
		locker := task(env, "locker", func() {
			lock.Lock()
			defer lock.Unlock()
			got = true
			slept = env.Sleep(ctx, forever)
		})
		cancel()
		env.Yield("let the locker try")
		k.must(!got, "cancel gave the lock to a second task")
		lock.Unlock()
		locker.wait(env)
		k.mustBe(slept, context.Canceled, "sleep under the lock")
	})
}

func randIsSafeForAllTasks(k *kit) []Node {
	return oneNode(func(env core.Env) {
		const draws = 200
		seen := make([][]uint64, 3)
		group := core.NewGroup(env, background())
		for i, name := range []string{"x", "y", "z"} {
			group.Go(name, func(context.Context) error {
				for range draws {
					env.Yield("draw")
					seen[i] = append(seen[i], env.Rand().Uint64())
					n := env.Rand().IntN(10)
					k.must(n >= 0 && n < 10, "IntN(10) is %d", n)
				}
				return nil
			})
		}
		k.mustBe(group.Wait(), nil, "group")
		all := map[uint64]bool{}
		for _, some := range seen {
			for _, n := range some {
				k.must(!all[n], "two tasks drew %d", n)
				all[n] = true
			}
		}
	})
}

// rareIsOneAnswer checks that Rare, which decides whether a run takes a rare branch, returns the same result for all
// nodes and tasks, at every call.
func rareIsOneAnswer(k *kit) []Node {
	points := []string{"p/1", "p/2", "p/3", "p/4", "p/5", "p/6"}
	query := func(env core.Env) (answers []bool) {
		for _, point := range points {
			answers = append(answers, env.Rare(point))
		}
		return answers
	}
	var first []bool
	var queried sharedLatch
	compare := func(env core.Env, who string) {
		again := query(env)
		k.must(slices.Equal(first, again), "%s gets %v, but the first calls got %v", who, again, first)
	}
	return []Node{
		{Name: "a", Body: func(env core.Env) {
			first = query(env)
			queried.open()
			env.Yield("between two questions")
			compare(env, "the same task")
			other := task(env, "other", func() { compare(env, "another task") })
			other.wait(env)
		}},
		{Name: "b", Body: func(env core.Env) {
			queried.wait(env)
			compare(env, "another node")
		}},
	}
}

func tasksStartTasks(k *kit) []Node {
	return oneNode(func(env core.Env) {
		depth := 0
		done := env.NewSignal()
		var deeper func()
		deeper = func() {
			depth++
			if depth == 50 {
				done.Notify()
				return
			}
			env.Go("deeper", deeper)
		}
		env.Go("deeper", deeper)
		k.mustBe(done.Wait(background(), forever), nil, "wait for the deepest task")
		k.must(depth == 50, "depth is %d", depth)
	})
}

// watchedTasks counts how the tasks of a node end when the node is crashed or stopped.
type watchedTasks struct {
	started, ended, continued atomic.Int64
	all                       int64       // the number of tasks that are watched
	ready                     sharedLatch // opens when all tasks have started
}

// watch starts a task that waits. It is counted in ended when its deferred calls run, and also in continued if its
// wait returned.
func (w *watchedTasks) watch(env core.Env, name string, wait func()) {
	env.Go(name, func() {
		defer w.ended.Add(1)
		if w.started.Add(1) == w.all {
			w.ready.open()
		}
		wait()
		w.continued.Add(1)
	})
}

// waitsOfAllKinds returns one function for each way to wait.
func waitsOfAllKinds(k *kit, env core.Env) map[string]func() {
	endpoint := k.listen(env)
	lock := env.NewLocker()
	holdAndSleep := func() {
		lock.Lock()
		defer lock.Unlock()
		_ = env.Sleep(background(), forever)
	}
	return map[string]func(){
		"sleeper":  func() { _ = env.Sleep(background(), forever) },
		"waiter":   func() { _ = env.NewSignal().Wait(background(), core.Forever) },
		"receiver": func() { _, _, _ = endpoint.Recv(background()) },
		"holder":   holdAndSleep,
		"locker":   holdAndSleep, // either "holder" or "locker" gets the lock, and the other waits
		"worker": func() {
			for {
				_ = env.Sleep(background(), time.Microsecond)
			}
		},
	}
}

func (w *watchedTasks) watchAll(env core.Env, waits map[string]func()) {
	w.all = int64(len(waits))
	for _, name := range slices.Sorted(maps.Keys(waits)) {
		w.watch(env, name, waits[name])
	}
}

func tasksDie(k *kit) []Node {
	var w watchedTasks
	return []Node{
		{Name: "a", Body: func(env core.Env) {
			w.ready.wait(env)
			k.Crash(env, "b")
			k.must(w.continued.Load() == 0, "%d tasks continued after their node's death", w.continued.Load())
			k.must(w.ended.Load() == w.all, "%d of %d tasks ended with their node", w.ended.Load(), w.all)
			k.mustBe(env.Sleep(background(), time.Millisecond), nil, "the other node's sleep")
		}},
		{Name: "b", Body: func(env core.Env) { w.watchAll(env, waitsOfAllKinds(k, env)) }},
	}
}

// crashedTasksHaveNoEffect checks that a crashed task runs its deferred calls, but that no call of the Env returns to
// them.
func crashedTasksHaveNoEffect(k *kit) []Node {
	var w watchedTasks
	var unwound, visible atomic.Int64
	return []Node{
		{Name: "a", Body: func(env core.Env) {
			w.ready.wait(env)
			k.Crash(env, "b")
			k.must(unwound.Load() == w.all, "%d of %d deferred calls ran", unwound.Load(), w.all)
			k.must(visible.Load() == 0, "%d calls of a crashed node returned", visible.Load())
		}},
		{Name: "b", Body: func(env core.Env) {
			endpoint := k.listen(env)
			signal := env.NewSignal()
			calls := map[string]func(){
				"yield": func() { env.Yield("after death") },
				"sleep": func() { _ = env.Sleep(background(), 0) },
				"wait":  func() { _ = signal.Wait(background(), 0) },
				"send":  func() { _ = endpoint.Send(background(), endpoint.Addr(), core.Message{}) },
				"recv":  func() { _, _, _ = endpoint.Recv(background()) },
			}
			for name, call := range calls { //simvet:allow each entry is replaced on its own
				calls[name] = func() {
					defer func() {
						unwound.Add(1)
						k.must(recover() == nil, "recover saw the node's crash") //simvet:allow is tested
						call()
						visible.Add(1)
					}()
					_ = env.Sleep(background(), forever)
				}
			}
			w.watchAll(env, calls)
		}},
	}
}

// stoppedTasksEnd checks that all tasks of a stopped node end. One task waits with the node's context and ends itself.
// The other tasks ignore the context, and at most notice a closed endpoint.
func stoppedTasksEnd(k *kit) []Node {
	var w watchedTasks
	var obeyed atomic.Bool
	return []Node{
		{Name: "a", Body: func(env core.Env) {
			w.ready.wait(env)
			k.Stop(env, "b")
			k.must(obeyed.Load(), "the task that watched its context did not see the end of it")
			k.must(w.ended.Load() == w.all, "%d of %d tasks ended", w.ended.Load(), w.all)
		}},
		{Name: "b", Body: func(env core.Env) {
			waits := waitsOfAllKinds(k, env)
			waits["obedient"] = func() {
				_ = env.Sleep(env.Context(), forever)
				obeyed.Store(true)
			}
			w.watchAll(env, waits)
		}},
	}
}
