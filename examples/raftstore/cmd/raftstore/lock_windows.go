package main

import (
	"io"
	"os"
	"path/filepath"
	"syscall"
)

// lockFolder keeps other servers out of a folder, until the result is closed or the process ends.
func lockFolder(folder string) (io.Closer, error) {
	const notShared = 0
	path := filepath.Join(folder, "lock")
	name, err := syscall.UTF16PtrFromString(path)
	if err != nil {
		return nil, err
	}
	handle, err := syscall.CreateFile(name, syscall.GENERIC_WRITE, notShared, nil, syscall.OPEN_ALWAYS, 0, 0)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(handle), path), nil
}
