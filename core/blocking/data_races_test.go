//go:build race && linux

package blocking_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/blocking"
	"github.com/windtunnel/windtunnel/sim"
)

// operations are the calls of one value that never wait, each named by a letter.
type operations map[rune]func()

// counterparts pairs a type of ours with the type of Go that it replaces.
type counterparts struct {
	letters string                  // the names of all operations
	longest int                     // the length of the longest sequence of calls that is tried
	isValid func(calls string) bool // nil if every sequence is valid
	ours    func(env core.Env) operations
	theirs  func() operations
}

func rwLocks() counterparts {
	type tryLocker interface {
		TryLock() bool
		TryRLock() bool
		Unlock()
		RUnlock()
	}
	callsOf := func(l tryLocker) operations {
		return operations{'W': func() { l.TryLock() }, 'R': func() { l.TryRLock() }, 'w': l.Unlock, 'r': l.RUnlock}
	}
	return counterparts{
		letters: "WRwr", longest: 4,
		isValid: func(calls string) bool {
			held := 0 // the number of readers, or -1 for a writer
			for _, call := range calls {
				switch {
				case call == 'w' && held >= 0, call == 'r' && held <= 0:
					return false
				case call == 'w', call == 'R' && held >= 0:
					held++
				case call == 'r', call == 'W' && held == 0:
					held--
				}
			}
			return true
		},
		ours:   func(env core.Env) operations { return callsOf(blocking.NewRWLock(env)) },
		theirs: func() operations { return callsOf(new(sync.RWMutex)) },
	}
}

func queues(bound int, letters string, longest int) counterparts {
	return counterparts{
		letters: letters, longest: longest,
		isValid: func(calls string) bool { return strings.Count(calls, "C") <= 1 },
		ours: func(env core.Env) operations {
			q := blocking.NewQueue[int](env, bound)
			return operations{
				'P': func() { _, _ = q.TryPut(1) }, 'T': func() { _, _, _ = q.TryTake() },
				'L': func() { q.Len() }, 'C': q.Close,
			}
		},
		theirs: func() operations { return channel(bound) },
	}
}

func channel(bound int) operations {
	c := make(chan int, bound)
	return operations{
		'P': func() {
			select {
			case c <- 1:
			default:
			}
		},
		'T': func() {
			select {
			case <-c:
			default:
			}
		},
		'L': func() { _ = len(c) }, 'C': func() { close(c) },
	}
}

func latches() counterparts {
	c := queues(0, "TC", 3)
	c.ours = func(env core.Env) operations {
		l := core.NewLatch(env)
		return operations{'T': func() { l.IsOpen() }, 'C': l.Open}
	}
	return c
}

func waitGroups() counterparts {
	return counterparts{
		letters: "ADW", longest: 5,
		isValid: func(calls string) bool {
			count := 0
			for _, call := range calls {
				count += map[rune]int{'A': 1, 'D': -1}[call]
				if count < 0 || call == 'W' && count > 0 {
					return false
				}
			}
			return !strings.HasPrefix(calls, "WW")
		},
		ours: func(env core.Env) operations {
			g := blocking.NewWaitGroup(env)
			return operations{'A': func() { g.Add(1) }, 'D': g.Done, 'W': func() { _ = g.Wait(env.Context()) }}
		},
		theirs: func() operations {
			g := new(sync.WaitGroup)
			return operations{'A': func() { g.Add(1) }, 'D': g.Done, 'W': g.Wait}
		},
	}
}

func onces() counterparts {
	return counterparts{
		letters: "D", longest: 3,
		ours: func(env core.Env) operations {
			o := blocking.NewOnce(env)
			return operations{'D': func() { _ = o.Do(env.Context(), func() {}) }}
		},
		theirs: func() operations {
			o := new(sync.Once)
			return operations{'D': func() { o.Do(func() {}) }}
		},
	}
}

func conds() counterparts {
	return counterparts{
		letters: "SB", longest: 2,
		ours: func(env core.Env) operations {
			c := blocking.NewCond(env, env.NewLocker())
			return operations{'S': c.Signal, 'B': c.Broadcast}
		},
		theirs: func() operations {
			c := sync.NewCond(new(sync.Mutex))
			return operations{'S': c.Signal, 'B': c.Broadcast}
		},
	}
}

// sequences returns the valid sequences of calls that begin with prefix.
func (c counterparts) sequences(prefix string) (all []string) {
	if len(prefix) > c.longest || c.isValid != nil && !c.isValid(prefix) {
		return nil
	}
	for _, letter := range c.letters {
		all = append(all, c.sequences(prefix+string(letter))...)
	}
	return append(all, prefix)
}

// hasRace runs the tasks that boot returns, each a second after the one before. The task number writer writes a
// variable when it begins, and the task number reader reads it at its end.
func hasRace(t *testing.T, writer, reader int, boot func(env core.Env) []func()) bool {
	w, shared, seen := sim.NewWorld(sim.Config{DataRaces: true}), 0, 0
	w.AddNode("n", func(env core.Env) {
		for i, task := range boot(env) {
			env.Go("task", func() {
				_ = env.Sleep(env.Context(), time.Duration(i)*time.Second)
				if i == writer {
					shared = 1
				}
				task()
				if i == reader {
					seen = shared
				}
			})
		}
	})
	f := w.Run()
	require.Equal(t, 1, seen)
	if f != nil {
		require.Regexp(t, `^data race at core/blocking/data_races_test.go:\d+ and core/blocking/data_races_test`, f.Key)
	}
	return f != nil
}

// Each call of a sequence has a task of its own. The race detector must see the same happens-before edges to the last
// task with our type as with Go's type.
func TestTypesOrderTasksAsTheirCounterpartsDo(t *testing.T) {
	for name, c := range map[string]counterparts{
		"RWLock": rwLocks(), "WaitGroup": waitGroups(), "Once": onces(), "Cond": conds(), "Latch": latches(),
		"Queue of 1": queues(1, "PTL", 3), "Queue of 2": queues(2, "PT", 5), "closed Queue": queues(1, "TLC", 3),
	} {
		t.Run(name, func(t *testing.T) {
			for _, calls := range c.sequences("") {
				for writer := range len(calls) - 1 {
					races := func(value func(core.Env) operations) bool {
						return hasRace(t, writer, len(calls)-1, func(env core.Env) (tasks []func()) {
							byLetter := value(env)
							for _, call := range calls {
								tasks = append(tasks, byLetter[call])
							}
							return tasks
						})
					}
					want := races(func(core.Env) operations { return c.theirs() })
					assert.Equal(t, want, races(c.ours), "a race between call %d of %s and the last", writer+1, calls)
				}
			}
		})
	}
}

// blockingCases returns, for each type, a function on which two tasks block, and a function with which a third task
// releases both. Go's own types are not compared, because they cannot block in a World.
func blockingCases() map[string]func(context.Context, core.Env) (wait, release func()) {
	return map[string]func(context.Context, core.Env) (wait, release func()){
		"RLock": func(ctx context.Context, env core.Env) (_, _ func()) {
			l := blocking.NewRWLock(env)
			l.TryLock()
			return func() { _ = l.RLock(ctx) }, l.Unlock
		},
		"Take": func(ctx context.Context, env core.Env) (_, _ func()) {
			q := blocking.NewQueue[int](env, 2)
			return func() { _, _ = q.Take(ctx) }, func() { _, _ = q.TryPut(1); _, _ = q.TryPut(2) }
		},
		"Put": func(ctx context.Context, env core.Env) (_, _ func()) {
			q := blocking.NewQueue[int](env, 2)
			_, _ = q.Put(ctx, 1), q.Put(ctx, 2)
			return func() { _ = q.Put(ctx, 3) }, func() { _, _, _ = q.TryTake(); _, _, _ = q.TryTake() }
		},
		"Select until Close": func(ctx context.Context, env core.Env) (_, _ func()) {
			q := blocking.NewQueue[int](env, 1)
			return func() { _, _ = blocking.Select(ctx, env, q.Taking(new(int))) }, q.Close
		},
		"WaitGroup": func(ctx context.Context, env core.Env) (_, _ func()) {
			g := blocking.NewWaitGroup(env)
			g.Add(1)
			return func() { _ = g.Wait(ctx) }, g.Done
		},
		"Cond": func(ctx context.Context, env core.Env) (_, _ func()) {
			c := blocking.NewCond(env, noLock{})
			return func() { _ = c.Wait(ctx) }, c.Broadcast
		},
		"Latch": func(ctx context.Context, env core.Env) (_, _ func()) {
			l := core.NewLatch(env)
			return func() { _ = l.Wait(ctx, core.Forever) }, l.Open
		},
	}
}

// noLock is a lock that does nothing, so that any happens-before edge comes from the Cond itself.
type noLock struct{}

func (noLock) Lock()   {}
func (noLock) Unlock() {}

func TestWaitersAreOrderedAfterTheirReleaseButNotAfterEachOther(t *testing.T) {
	for name, waiting := range blockingCases() {
		boot := func(env core.Env) []func() {
			wait, release := waiting(env.Context(), env)
			return []func(){wait, wait, release}
		}
		assert.True(t, hasRace(t, 0, 1, boot), name)
		assert.False(t, hasRace(t, 2, 0, boot), name)
		assert.False(t, hasRace(t, 2, 1, boot), name)
	}
}
