// Package blocking replaces channels and package sync in code that is ported to core. Its types are built on
// core.Signal, so that they work in every core.Env and a World controls each wait.
//
//	RWLock     many readers or one writer; a waiting writer comes before new readers
//	WaitGroup  a counter; tasks wait until it is zero
//	Cond       a condition that tasks wait for under a lock
//	Once       runs a function once; concurrent callers wait until it has returned
//	Queue      a bounded queue with any number of tasks at both ends, which can be closed
//	Select     performs the first of several cases that can proceed
//
// In new code, prefer one owner task with a core.Mailbox for each piece of state. This package is for existing
// code that is to keep its structure:
//
//	make(chan T, n)       NewQueue[T](env, n)
//	make(chan T)          NewQueue[T](env, 1), and a reply if the sender must know that the item was taken
//	ch <- v, v := <-ch    Queue.Put, Queue.Take
//	close(ch)             Queue.Close; Take returns ErrClosed once the queue is empty
//	close(done), <-done   core.Latch; in a Select, a closed Queue
//	select                Select: the first case, in argument order, that can proceed
//	select with default   TrySelect, Queue.TryPut, Queue.TryTake
//	time.After            a context of env.WithTimeout; Signal.Wait and Latch.Wait take a duration
//	time.Ticker           a loop around env.Sleep
//	go f()                env.Go(name, f)
//	errgroup.Group        core.Group
//	sync.WaitGroup        WaitGroup, or core.Group, which also starts the tasks
//	sync.Mutex            env.NewLocker
//	sync.RWMutex          RWLock
//	sync.Cond             Cond, with a lock from env.NewLocker
//	sync.Once             Once
//	context.WithTimeout   env.WithTimeout
//	context.WithCancel    env.WithCancel
//	time.Now, time.Since  env.Now and Sub for durations, env.Wall for the time of day
//	math/rand             env.Rand
//
// Methods that wait take a context. When it ends they return context.Cause(ctx) and have changed nothing. An
// operation that can proceed takes precedence over an ended context, as a notification does in core. Methods that
// may wait are interleaving points even when they do not wait. Try methods, and methods that only release
// something, are not.
//
// No wake-up is lost: a task that was woken, but gives up or takes something else, wakes the next one. Waiting
// tasks are woken in the order of their arrival, but a new task may be faster, as with package sync. A World
// detects tasks that wait forever, as a deadlock or by the limits of the run. On a real node such a task keeps
// waiting.
//
// Each type orders memory accesses as its counterpart in Go does, and no further: two readers of an RWLock are not
// ordered, nor are two tasks that put items into a Queue. See sim.Config.DataRaces.
//
// Misuse panics, as with package sync: unlocking a lock that is not held, a count below zero. The panic ends the
// task's node.
//
// An exhaustive search that skips equivalent schedules (explore.Exhaustive.Reduce) does not see accesses to these
// types; try all orders instead.
package blocking
