//go:build race && linux

package dataraces

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// between returns a program in which two tasks each make a call, write a shared variable, and make the call again. The
// call does not synchronize the tasks, so the writes race. Like every program in this file, it also has a corrected
// form (run.isFixed), in which r.locked takes a lock and r.inOrder keeps its order.
func between(prepare func(r *run) (call func())) program {
	return func(r *run) {
		call, write := prepare(r), r.locked(r.write)
		r.twice(func() {
			call()
			write()
			call()
		})
	}
}

type fact struct{}

func (fact) AppendText(b []byte) []byte { return append(b, "a fact"...) }

func envPrograms() map[string]program {
	return map[string]program{
		"between readings of the clocks": between(func(r *run) func() { return func() { r.Now(); r.Wall() } }),
		"between random numbers":         between(func(r *run) func() { return func() { r.Rand().Uint64() } }),
		"between facts and log lines": between(func(r *run) func() {
			return func() { r.Note(fact{}); r.Log().Info("line"); r.Rare("point") }
		}),
		"between formatted texts": between(func(*run) func() { return func() { _ = fmt.Sprint(1, 2) } }),
		"between new contexts": between(func(r *run) func() {
			return func() {
				_, cancel := r.WithTimeout(r.ctx, time.Hour)
				cancel()
			}
		}),
		"between assertions of rules": between(func(r *run) func() {
			rules := core.NewRules(r.ctx, r, nil)
			return func() {
				if rules != nil {
					rules.Assert(true, "it holds")
				}
			}
		}),
		"a write after Unlock": func(r *run) {
			lock := r.NewLocker()
			r.twice(func() {
				lock.Lock()
				r.inOrder(r.write, lock.Unlock)
			})
		},
		"a lock of each task": func(r *run) {
			common := r.NewLocker()
			r.twice(func() {
				lock := r.NewLocker()
				r.ifFixed(func() { lock = common }, nil)
				lock.Lock()
				defer lock.Unlock()
				r.write()
			})
		},
	}
}

func signalPrograms() map[string]program {
	return map[string]program{
		"a write after Notify": func(r *run) {
			signal := r.NewSignal()
			r.together(func() { r.inOrder(r.write, signal.Notify) }, func() {
				r.must(signal.Wait(r.ctx, core.Forever))
				r.read()
			})
		},
		"a write after a cancellation": func(r *run) {
			ctx, cancel := r.WithCancel(r.ctx)
			r.together(func() { r.inOrder(r.write, cancel) }, func() {
				_ = r.Sleep(ctx, core.Forever)
				r.read()
			})
		},
		"a write after Open": func(r *run) {
			latch := core.NewLatch(r)
			r.together(func() { r.inOrder(r.write, latch.Open) }, func() {
				r.must(latch.Wait(r.ctx, core.Forever))
				r.read()
			})
		},
		"between looks at a Latch": between(func(r *run) func() {
			latch := core.NewLatch(r)
			return func() { latch.IsOpen() }
		}),
		"between waits for an open Latch": between(func(r *run) func() {
			latch := core.NewLatch(r)
			latch.Open()
			return func() { r.must(latch.Wait(r.ctx, core.Forever)) }
		}),
	}
}

func taskPrograms() map[string]program {
	return map[string]program{
		"a write after Go": func(r *run) {
			done := core.NewLatch(r)
			r.inOrder(r.write, func() { r.Go("reader", func() { r.read(); done.Open() }) })
			r.must(done.Wait(r.ctx, core.Forever))
		},
		"a Yield in place of Wait": func(r *run) {
			group := core.NewGroup(r, r.ctx)
			group.Go("writer", func(context.Context) error { r.write(); return nil })
			r.Yield("until it has written")
			r.inOrder(func() { r.must(group.Wait()) }, r.read)
		},
		"a read after the first error of a Group": func(r *run) {
			group, stopped := core.NewGroup(r, r.ctx), core.NewLatch(r)
			group.Go("failing", func(context.Context) error { return errors.New("failed") })
			group.Go("watcher", func(ctx context.Context) error {
				_ = r.Sleep(ctx, core.Forever)
				stopped.Open()
				r.write()
				return nil
			})
			r.must(stopped.Wait(r.ctx, core.Forever))
			r.inOrder(func() { _ = group.Wait() }, r.read)
		},
		"between new tasks of a Group": func(r *run) {
			group, write := core.NewGroup(r, r.ctx), r.locked(r.write)
			r.twice(func() {
				group.Go("idle", func(context.Context) error { return nil })
				write()
				group.Go("idle", func(context.Context) error { return nil })
			})
			r.must(group.Wait())
		},
	}
}

func mailboxPrograms() map[string]program {
	return map[string]program{
		"a change of a published item": func(r *run) {
			box := core.NewMailbox[*int](r.NewSignal(), 1)
			r.together(func() { r.inOrder(r.write, func() { box.Put(core.Publish(r, &r.shared)) }) }, func() {
				_, err := box.Take(r.ctx)
				r.must(err)
				r.read()
			})
		},
		"between puts into a Mailbox": between(func(r *run) func() {
			box := core.NewMailbox[int](r.NewSignal(), 2)
			return func() { box.Put(1) }
		}),
		"between looks at a Mailbox": between(func(r *run) func() {
			box := core.NewMailbox[int](r.NewSignal(), 1)
			return func() { box.Len(); box.Refused() }
		}),
		"a read before the item is there": func(r *run) {
			box := core.NewMailbox[int](r.NewSignal(), 1)
			r.together(func() { r.write(); box.Put(1) }, func() {
				if isThere := box.Len() > 0; isThere || !r.isFixed {
					r.read()
				}
			})
		},
	}
}

func (r *run) listen() core.Endpoint {
	endpoint, err := r.Listen("tcp", r.address)
	r.must(err)
	return endpoint
}

func inputOutputPrograms() map[string]program {
	buffers := sync.Pool{New: func() any { return new(int) }}
	return map[string]program{
		"between operations of a File": func(r *run) {
			file, err := r.disk().Create("log")
			r.must(err)
			between(func(r *run) func() { return func() { _, _ = file.Size() } })(r)
			r.must(file.Close())
		},
		"a write after Send": func(r *run) {
			from, to, write := r.listen(), r.listen(), r.locked(r.write)
			r.together(func() {
				r.must(from.Send(r.ctx, to.Addr(), core.Message{Class: core.Normal}))
				write()
			}, func() {
				_, _, err := to.Recv(r.ctx)
				r.must(err)
				write()
			})
		},
		"a write after the return to a Pool": func(r *run) {
			r.twice(func() {
				buffer := buffers.Get().(*int)
				r.inOrder(func() { r.Yield("work"); *buffer++ }, func() { buffers.Put(buffer) })
			})
		},
	}
}

// limitPrograms returns programs whose races a World does not find. docs/testing/limits.md lists them.
func limitPrograms() map[string]program {
	return map[string]program{
		"between atomic operations": between(func(*run) func() {
			var inFlight atomic.Int32
			return func() { inFlight.Add(1) }
		}),
		"between sections of a sync.Mutex": between(func(*run) func() {
			var lock sync.Mutex
			calls := 0
			return func() {
				lock.Lock()
				defer lock.Unlock()
				calls++
			}
		}),
	}
}
