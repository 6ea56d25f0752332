//go:build unix

package cputime

import (
	"syscall"
	"time"
)

// Used returns the CPU time of this process, and of its descendants that have ended.
func Used() (total time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var used syscall.Rusage
		if syscall.Getrusage(who, &used) == nil {
			total += time.Duration(used.Utime.Nano() + used.Stime.Nano())
		}
	}
	return total
}
