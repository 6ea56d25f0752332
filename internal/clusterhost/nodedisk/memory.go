package nodedisk

import (
	"errors"
	"fmt"
	"os"
	"unsafe"

	"github.com/windtunnel/windtunnel/internal/shm"
)

// layout is for the offsets of the memory that the program's process and this one share.
var layout *shm.Disk

const (
	statusOffset  = int64(unsafe.Offsetof(layout.DiskStatus))
	recordsOffset = int64(unsafe.Offsetof(layout.Records))
	memorySize    = int64(unsafe.Sizeof(*layout))
)

// memory is a file that the program's process maps.
type memory struct{ file *os.File }

func newMemory() (memory, error) {
	file, err := os.CreateTemp("", "windtunnel-disk-")
	if err != nil {
		return memory{}, err
	}
	if err := errors.Join(os.Remove(file.Name()), file.Truncate(memorySize)); err != nil {
		return memory{}, errors.Join(err, file.Close())
	}
	return memory{file}, nil
}

// bytesOf returns the memory of a value without pointers. Package binary would need a hundred times as long for it.
func bytesOf[T any](value *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value))
}

func (m memory) writeSettings(s shm.DiskSettings) error {
	_, err := m.file.WriteAt(bytesOf(&s), 0)
	return err
}

func (m memory) status() (s shm.DiskStatus, err error) {
	_, err = m.file.ReadAt(bytesOf(&s), statusOffset)
	return s, err
}

// take returns all records, and removes them. The process must not run meanwhile.
func (m memory) take() ([]byte, error) {
	s, err := m.status()
	if err != nil || s.Used == 0 {
		return nil, err
	}
	if s.Used > shm.MaxRecordBytes {
		return nil, fmt.Errorf("the disk has %d bytes of records, must be at most %d", s.Used, shm.MaxRecordBytes)
	}
	records := make([]byte, s.Used)
	if _, err := m.file.ReadAt(records, recordsOffset); err != nil {
		return nil, err
	}
	return records, m.clear(unsafe.Offsetof(layout.Used))
}

// clear sets the number at an offset to 0. The process must not run meanwhile.
func (m memory) clear(offset uintptr) error {
	_, err := m.file.WriteAt(make([]byte, 8), int64(offset))
	return err
}

// clearCut notes that the power is on again.
func (m memory) clearCut() error { return m.clear(unsafe.Offsetof(layout.Cut)) }
