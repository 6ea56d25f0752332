package group

import (
	"context"
	"time"
)

// Usage is the state of the processes of a group.
type Usage struct {
	CPU, User time.Duration // User is the part of CPU outside of the kernel.
	IsBusy    bool          // One of their threads runs, or waits for a core or for a disk.
}

// charge returns how much of an interval counts for a group that had two states at its ends.
func charge(before, now Usage, interval time.Duration) time.Duration {
	if now.IsBusy {
		return min(max(now.CPU-before.CPU, 0), interval)
	}
	return interval
}

// Await waits until the process group of a leader has computed or slept for some time, and reports whether that has
// happened before ctx ends. On Linux, the time in which a busy machine keeps the group waiting does not count.
func Await(ctx context.Context, leader int, limit time.Duration) bool {
	interval := min(max(limit/10, time.Millisecond), time.Second)
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	var before Usage
	for limit > 0 {
		select {
		case <-ctx.Done():
			return false
		case <-ticker.C:
		}
		now := UsageOf(leader)
		before, limit = now, limit-charge(before, now, interval)
	}
	return true
}
