package memfile

import (
	"fmt"
	"os"
	"runtime"
	"syscall"
	"unsafe"
)

// create calls memfd_create, which package syscall lacks. It cannot use golang.org/x/sys, because package overlay
// imports this package, and may depend on no other module.
func create(name string) (*os.File, error) {
	const closeOnExec = 1
	call, ok := map[string]uintptr{"amd64": 319, "arm64": 279}[runtime.GOARCH]
	if !ok {
		return nil, fmt.Errorf("shared memory needs amd64 or arm64, not %s", runtime.GOARCH)
	}
	text := append([]byte(name), 0)
	fd, _, errno := syscall.Syscall(call, uintptr(unsafe.Pointer(&text[0])), closeOnExec, 0)
	if errno != 0 {
		return nil, os.NewSyscallError("memfd_create", errno)
	}
	return os.NewFile(fd, name), nil
}

func mapFile(file *os.File, size int) ([]byte, error) {
	mapped, err := syscall.Mmap(int(file.Fd()), 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	return mapped, os.NewSyscallError("mmap", err)
}

func unmap(mapped []byte) { _ = syscall.Munmap(mapped) } // Munmap fails only for memory that is not mapped.
