//go:build unix

package sockets

import (
	"math"
	"syscall"
)

// maxFiles returns how many files the process may open, or 0. Go has raised the limit as far as it may.
func maxFiles() int64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return 0
	}
	return int64(min(limit.Cur, math.MaxInt32))
}
