package systems

import (
	"bytes"
	"io/fs"
	"maps"
	"slices"
	"sync"

	"github.com/windtunnel/windtunnel/core"
)

// bubbleDisk is a disk in memory, whose names one task at a time may change. It takes no time, and loses nothing.
type bubbleDisk struct{ files map[string]*bubbleFile }

func (d *bubbleDisk) Create(name string) (core.File, error) {
	d.files[name] = new(bubbleFile)
	return d.files[name], nil
}

func (d *bubbleDisk) Open(name string) (core.File, error) {
	if d.files[name] == nil {
		return nil, fs.ErrNotExist
	}
	return d.files[name], nil
}

func (d *bubbleDisk) Rename(from, to string) error {
	d.files[to] = d.files[from]
	return d.Remove(from)
}

func (d *bubbleDisk) Remove(name string) error {
	delete(d.files, name)
	return nil
}

func (d *bubbleDisk) Names() ([]string, error) { return slices.Sorted(maps.Keys(d.files)), nil }
func (*bubbleDisk) Sync() error                { return nil }

type bubbleFile struct {
	mu      sync.Mutex // guards content against concurrent writes
	content []byte
}

func (f *bubbleFile) ReadAt(p []byte, offset int64) (int, error) {
	return bytes.NewReader(f.content).ReadAt(p, offset)
}

func (f *bubbleFile) WriteAt(p []byte, offset int64) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.resize(max(len(f.content), int(offset)+len(p)))
	return copy(f.content[offset:], p), nil
}

func (f *bubbleFile) Truncate(size int64) error {
	f.resize(int(size))
	return nil
}

func (f *bubbleFile) resize(size int) {
	f.content = append(f.content, make([]byte, max(0, size-len(f.content)))...)[:size]
}

func (f *bubbleFile) Size() (int64, error) { return int64(len(f.content)), nil }
func (*bubbleFile) Sync() error            { return nil }
func (*bubbleFile) Close() error           { return nil }
