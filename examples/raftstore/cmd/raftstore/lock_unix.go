//go:build unix

package main

import (
	"io"
	"os"
	"syscall"
)

// lockFolder keeps other servers out of a folder, until the result is closed or the process ends.
func lockFolder(folder string) (io.Closer, error) {
	opened, err := os.Open(folder)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(opened.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		_ = opened.Close() // Nothing was written.
		return nil, err
	}
	return opened, nil
}
