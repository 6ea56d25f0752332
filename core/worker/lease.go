package worker

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// leases decide whether attempts may send load. A manager that has received nothing from a worker for long enough has
// another worker run its attempts. So each attempt has a lease, which holds while heartbeats are acknowledged, and ends
// for good when none was acknowledged for a timeout called the silence. The manager sends this timeout with each
// attempt, so that manager and worker use the same value.
//
// The heartbeat task renews leases, the task that manages the streams grants them, and the engines, which send the
// load, check them from their own tasks.
type leases struct {
	lastAcked atomic.Int64 // core.Instant at which the newest acknowledged heartbeat was sent

	mu   sync.Mutex //simvet:allow leaf lock: nothing waits or yields under it
	held []*lease
}

type lease struct {
	silence time.Duration
	ended   atomic.Bool
	noGate  atomic.Bool // since the last renewal, a manager has refused the worker for lack of a gate
}

// cause returns why the lease has ended.
func (x *lease) cause() error {
	if x.noGate.Load() {
		return errNoGate
	}
	return errCutOff
}

// never is an instant so early that every silence since then is over.
const never = core.Instant(-1 << 62)

// silent returns the time since the newest acknowledged heartbeat was sent.
func (l *leases) silent(now core.Instant) time.Duration {
	return now.Sub(core.Instant(l.lastAcked.Load()))
}

// grant begins a lease. It returns nil if the newest acknowledged heartbeat was sent longer ago than silence.
func (l *leases) grant(now core.Instant, silence time.Duration) *lease {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.silent(now) >= silence {
		return nil
	}
	granted := &lease{silence: silence}
	l.held = append(l.held, granted)
	return granted
}

// release removes the lease of an attempt that has ended.
func (l *leases) release(old *lease) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held = slices.DeleteFunc(l.held, func(x *lease) bool { return x == old })
}

// holds reports whether a lease still holds. It reads lastAcked before x.ended, because renew writes them in the
// opposite order: so a concurrent renew cannot make an expired lease look valid.
func (l *leases) holds(x *lease, now core.Instant) bool {
	return l.silent(now) < x.silence && !x.ended.Load()
}

// renew records an acknowledged heartbeat. It reports whether the reply came too late for some leases, which it has
// then ended.
func (l *leases) renew(now, sent core.Instant) (late bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, x := range l.held {
		if l.silent(now) >= x.silence {
			x.ended.Store(true)
			late = true
		}
		if !x.ended.Load() {
			x.noGate.Store(false)
		}
	}
	l.lastAcked.Store(int64(sent))
	return late
}

// refusedWithoutGate records that a manager has responded, but renews no leases because it has no gate.
func (l *leases) refusedWithoutGate() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, x := range l.held {
		x.noGate.Store(true)
	}
}

// revoke ends all leases and prevents new ones.
func (l *leases) revoke() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastAcked.Store(int64(never))
}

// interval returns the time between heartbeats: wanted, or less if the leases would otherwise not survive an
// occasional lost reply.
func (l *leases) interval(wanted time.Duration) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, x := range l.held {
		wanted = min(wanted, x.silence/heartbeatsPerSilence)
	}
	return wanted
}
