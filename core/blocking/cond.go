package blocking

import (
	"context"
	"slices"
	"sync"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/leaf"
)

// Cond is a condition variable for state that a lock guards. A task that waits for it checks the state again each
// time it is woken, in a loop:
//
//	lock.Lock()
//	defer lock.Unlock()
//	for !ready {
//		if err := cond.Wait(ctx); err != nil {
//			return err
//		}
//	}
type Cond struct {
	env    core.Env
	locker sync.Locker

	mu      leaf.Guard // a mutex whose locking the race detector does not count as synchronization
	chosen  leaf.Edge  // a happens-before edge from a Signal to a waiter that it chooses just as the waiter gives up
	waiting []core.Signal
}

// NewCond returns a condition variable for the state that locker guards. locker must be from env.NewLocker.
func NewCond(env core.Env, locker sync.Locker) *Cond { return &Cond{env: env, locker: locker} }

// Wait unlocks the lock, waits for Signal or Broadcast, and always locks the lock again before it returns. A Signal
// after the unlocking is never missed. If ctx ends first, Wait returns context.Cause(ctx) and has used up no Signal.
// The caller must hold the lock; otherwise Wait panics or ends the process.
func (c *Cond) Wait(ctx context.Context) error {
	signal := c.env.NewSignal()
	c.mu.Lock()
	c.waiting = append(c.waiting, signal)
	c.mu.Unlock()
	c.locker.Unlock()
	defer c.locker.Lock() // relock even if the task dies here, because the caller has deferred an Unlock
	err := signal.Wait(ctx, core.Forever)
	if err != nil && !c.withdraw(signal) {
		return nil // a Signal has chosen this task, so the wake-up would be lost with an error
	}
	return err
}

// withdraw removes a waiter from the list, and reports whether it was still there.
func (c *Cond) withdraw(signal core.Signal) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.Index(c.waiting, signal)
	if i < 0 {
		c.mu.Acquire(&c.chosen)
		return false
	}
	c.waiting = slices.Delete(c.waiting, i, i+1)
	return true
}

// Signal wakes the task that has waited longest, if there is one. The caller may hold the lock, but does not have
// to.
func (c *Cond) Signal() { c.wake(1) }

// Broadcast wakes all tasks that wait now.
func (c *Cond) Broadcast() { c.wake(-1) }

// wake wakes the n tasks that have waited longest, or all tasks if n is -1.
func (c *Cond) wake(n int) {
	c.mu.Lock()
	if n < 0 || n > len(c.waiting) {
		n = len(c.waiting)
	}
	c.chosen.Release()
	woken := slices.Clone(c.waiting[:n])
	c.waiting = slices.Delete(c.waiting, 0, n)
	c.mu.Unlock()
	for _, signal := range woken {
		leaf.Notify(signal) // signal.Notify, hidden from the race detector
	}
}
