package group

import (
	"context"
	"sync/atomic"
	"time"
)

// Usage is the state of the processes of a group.
type Usage struct {
	CPU, User time.Duration // User is the part of CPU outside of the kernel.
	IsBusy    bool          // A thread of the processes runs, or waits for a core or for a disk.
	IsAsleep  bool          // The processes exist, and none is busy.
}

// charge returns how much of the interval between two samples counts toward a group's time limit: the CPU time used if
// the group is busy, and otherwise the whole interval.
func charge(before, now Usage, interval time.Duration) time.Duration {
	if now.IsBusy {
		return min(max(now.CPU-before.CPU, 0), interval)
	}
	return interval
}

// sleep returns for how long a group has slept between two samples. Both must show it asleep, because a single sample
// may have hit a short wait.
func sleep(before, now Usage, interval time.Duration) time.Duration {
	if !before.IsAsleep || !now.IsAsleep {
		return 0
	}
	return max(interval-max(now.CPU-before.CPU, 0), 0)
}

// A Meter samples the state of processes. The zero value is ready, and safe for concurrent use.
type Meter struct{ slept, user atomic.Int64 }

// Slept returns for how long Await has seen the processes asleep. On systems other than Linux, all time counts as
// sleep.
func (m *Meter) Slept() time.Duration { return time.Duration(m.slept.Load()) }

// User returns the latest Usage.User that Await has seen. Unlike the os.ProcessState of a killed process, it includes
// the children that were still running.
func (m *Meter) User() time.Duration { return time.Duration(m.user.Load()) }

// Await waits until processes have computed or slept for some time, and reports whether that has happened before ctx
// ends. On Linux, the time in which a busy machine keeps them waiting does not count.
func (m *Meter) Await(ctx context.Context, usage func() Usage, limit time.Duration) bool {
	const firstInterval = 100 * time.Millisecond // Most runs end before their first sample.
	maxInterval := min(max(limit/10, time.Millisecond), time.Second)
	var before Usage
	for elapsed := time.Duration(0); limit > 0; {
		interval := min(max(elapsed/10, firstInterval), maxInterval)
		select {
		case <-ctx.Done():
			return false
		case <-time.After(interval):
		}
		now := usage()
		m.slept.Add(int64(sleep(before, now, interval)))
		m.user.Store(int64(now.User))
		before, limit, elapsed = now, limit-charge(before, now, interval), elapsed+interval
	}
	return true
}

// Limit calls stop when the process group of leader has used up the time limit, as Await measures it.
func (m *Meter) Limit(ctx context.Context, leader int, limit time.Duration, stop func()) {
	if m.Await(ctx, func() Usage { return UsageOf(leader) }, limit) {
		stop()
	}
}
