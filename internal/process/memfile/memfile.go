package memfile

import (
	"errors"
	"os"
	"unsafe"
)

// New returns a file, filled with zeros, that is in memory only. kind is a part of its name. The file is gone when all
// processes that have it open have ended. New needs Linux.
func New(kind string, size uintptr) (*os.File, error) {
	file, err := create("windtunnel-" + kind)
	if err != nil {
		return nil, err
	}
	if err := file.Truncate(int64(size)); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// Sparse creates a file of zeros that takes space only where it is written. The caller removes it.
func Sparse(path string, size uintptr) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	allowHoles(file)
	if err := file.Truncate(int64(size)); err != nil {
		return nil, errors.Join(err, file.Close(), os.Remove(path))
	}
	return file, nil
}

// Shared is a value without pointers that other processes see, too, if they map File.
type Shared[T any] struct {
	File  *os.File
	Value *T // nil after Close
}

// Share returns a shared zero value, which the caller must close. kind is as for New.
func Share[T any](kind string) (*Shared[T], error) {
	s := &Shared[T]{}
	file, err := New(kind, unsafe.Sizeof(*s.Value))
	if err != nil {
		return nil, err
	}
	mapped, err := mapFile(file, int(unsafe.Sizeof(*s.Value)))
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	s.File, s.Value = file, (*T)(unsafe.Pointer(&mapped[0]))
	return s, nil
}

// Close unmaps the value and closes its file. The memory is freed once no other process uses it. Close may be called
// again.
func (s *Shared[T]) Close() {
	if s.Value != nil {
		unmap(unsafe.Slice((*byte)(unsafe.Pointer(s.Value)), unsafe.Sizeof(*s.Value)))
		s.Value = nil
		s.File.Close()
	}
}
