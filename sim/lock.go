package sim

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// locker is a lock that the World can observe. Unlock wakes the waiting tasks, and which of them gets the lock is a
// choice. Another task may take the lock before any of them, as with sync.Mutex.
type locker struct {
	unlocked detector.Edge // tells the race detector that Unlock happens before the next Lock
	env      *env
	locked   bool
	owner    *task // the task that locked it; nil if it was locked outside the tasks
	waiters  []*task
	resource choice.Touched // identifies the lock among the shared resources that a step touches
}

func (l *locker) Lock() {
	if detector.Built { // Under -race, hide the simulator's own memory accesses from the race detector.
		defer detector.Hide().Restore()
	}
	t, w := l.env.callingTask(), l.env.world
	t.yield()
	w.injector.mayDelay()
	for l.locked {
		w.touch(w.resourceBit(&l.resource)) // records that this step uses the lock
		l.waiters = append(l.waiters, t)
		t.lock = l
		if cycle := lockCycle(t); cycle != "" {
			w.Fail(KeyLockCycle, "sim: "+cycle)
		}
		t.park(waitLock, "", core.Forever, 0)
		t.lock = nil
	}
	l.locked, l.owner = true, t
	l.unlocked.Acquire()
	w.touch(w.resourceBit(&l.resource))
}

func (l *locker) Unlock() {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	l.env.checkAlive()
	if !l.locked {
		panic("sim: unlock of a lock that is not locked")
	}
	w := l.env.world
	w.touch(w.resourceBit(&l.resource))
	l.locked, l.owner = false, nil
	l.unlocked.Release()
	woken := len(l.waiters)
	if woken > maxWoken && w.boundsWakeUps() {
		woken = 1
	}
	for _, t := range l.waiters[:woken] {
		w.wake(t, w.event)
	}
	clear(l.waiters[:woken])
	l.waiters = l.waiters[woken:]
}

// maxWoken is the number of waiters that an Unlock wakes at most, because all but one of them take a step only to wait
// again. If more tasks wait, Unlock wakes the task that has waited longest, as sync.Mutex does.
const maxWoken = 8

// boundsWakeUps reports whether maxWoken applies, which it does under every seed. It is a recorded choice only so that
// a failure file without that choice, in which Unlock wakes all waiters, replays exactly.
func (w *World) boundsWakeUps() bool {
	if w.wakeUpsBounded == nil {
		w.wakeUpsBounded = new(w.Chance(choice.Config, "locks wake few waiters", 1, 1))
	}
	return *w.wakeUpsBounded
}

// lockCycle follows the owners of locks, starting with the lock that a task waits for. If this leads back to
// the task it returns a description of the cycle, and otherwise "".
func lockCycle(from *task) string {
	for t := from; t.lock != nil && t.lock.owner != nil; t = t.lock.owner {
		if t.lock.owner == from {
			return describeLockCycle(from)
		}
	}
	return ""
}

func describeLockCycle(from *task) string {
	var waits []string
	for t := from; len(waits) == 0 || t != from; t = t.lock.owner {
		waits = append(waits, fmt.Sprintf("%s waits for a lock that %s holds", t.lane.Name(), t.lock.owner.lane.Name()))
	}
	return strings.Join(waits, "; ")
}
