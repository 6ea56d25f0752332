package nodedisk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
)

// The memory that the program's process and this one share: seededDiskMemory in source/runtime.disk.go.txt of package
// overlay. The settings are written here, the status there.
type settings struct {
	Magic, Request, Answer, Device, Describe     uint64
	CutAt, CutAfter, CutSync, FailSync, CutLater uint64
	Failing, Full, Slow, SyncTime, RootLength    uint64
	Root                                         [1024]byte
}

type status struct {
	Operations, Syncs, Cut, Slowed, Failed, Denied, Used uint64
	Place                                                struct {
		_      [4]uint64
		Length uint64
		Text   [472]byte
	}
}

const (
	memoryMagic = 0x77696e6474756e64
	memoryHead  = 4096 // bytes before the records
	memorySize  = memoryHead + 8<<20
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

func (m memory) writeSettings(s settings) error {
	var b bytes.Buffer
	if err := binary.Write(&b, binary.NativeEndian, s); err != nil {
		return err
	}
	_, err := m.file.WriteAt(b.Bytes(), 0)
	return err
}

func (m memory) status() (s status, err error) {
	b := make([]byte, binary.Size(s))
	if _, err = m.file.ReadAt(b, int64(binary.Size(settings{}))); err == nil {
		err = binary.Read(bytes.NewReader(b), binary.NativeEndian, &s)
	}
	return s, err
}

// take returns all records, and removes them. The process must not run meanwhile.
func (m memory) take() ([]byte, error) {
	s, err := m.status()
	if err != nil || s.Used == 0 {
		return nil, err
	}
	if s.Used > memorySize-memoryHead {
		return nil, fmt.Errorf("the disk has %d bytes of records, must be at most %d", s.Used, memorySize-memoryHead)
	}
	records := make([]byte, s.Used)
	if _, err := m.file.ReadAt(records, memoryHead); err != nil {
		return nil, err
	}
	return records, m.writeStatus(6, 0)
}

// writeStatus sets one number of the status. The process must not run meanwhile.
func (m memory) writeStatus(number int, value uint64) error {
	_, err := m.file.WriteAt(binary.NativeEndian.AppendUint64(nil, value), int64(binary.Size(settings{})+8*number))
	return err
}
