package sim

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"

	"github.com/windtunnel/windtunnel/core"
)

// inode is the content of a file, whatever its name.
type inode struct {
	data       content     // the content that processes read
	stored     content     // the durable content, which is left if a crash loses all unsynced writes
	writes     []diskWrite // the writes that are not durable yet, the oldest first
	writeCount uint64      // the number of writes so far
	named      bool        // the file has a name, so its size counts in directory.used
	name       string      // the name under which the file was last opened, or to which it was renamed since
}

// diskWrite is one write, or one change of the size.
type diskWrite struct {
	number  uint64  // from 1
	size    int     // the new size of the file; -1 if this is no change of the size
	at      int     // the offset of its first sector
	touched content // the touched sectors after the write
}

// write overwrites a part of the file, which must be long enough.
func (i *inode) write(p []byte, offset int) {
	i.data.write(p, offset)
	first := offset / sectorSize
	i.writeCount++
	sectors := i.data.cut(first, sectorsFor(offset+len(p)))
	i.writes = append(i.writes, diskWrite{i.writeCount, -1, first * sectorSize, sectors})
}

func (d *directory) truncate(file *inode, size int) {
	d.resize(file, size)
	file.writeCount++
	file.writes = append(file.writes, diskWrite{number: file.writeCount, size: size})
}

// resize changes the size of a file that processes see.
func (d *directory) resize(file *inode, size int) {
	if file.named {
		d.used += int64(size - file.data.size)
	}
	file.data.resize(size)
}

// apply copies a write's sectors from first up to end to a content. Sector 0 is the first sector that the write has
// touched.
func (w diskWrite) apply(to *content, first, end int) {
	if w.size >= 0 {
		to.resize(w.size)
	} else {
		to.paste(w.at/sectorSize+first, w.touched.cut(first, end))
	}
}

func (w diskWrite) sectorCount() int { return len(w.touched.sectors) }

// store makes the writes up to the given write number durable.
func (i *inode) store(number uint64) {
	n := 0
	for ; n < len(i.writes) && i.writes[n].number <= number; n++ {
		i.writes[n].apply(&i.stored, 0, i.writes[n].sectorCount())
	}
	i.writes = slices.Delete(i.writes, 0, n)
}

// openFile is a file that one process has opened.
type openFile struct {
	disk        *Disk
	name        string // the file's name when it was opened
	inode       *inode
	incarnation int // the incarnation of the node, which identifies the process
	closed      bool
}

func (d *Disk) opened(name string, file *inode, err error) (core.File, error) {
	if err != nil {
		return nil, err
	}
	file.name = name
	return &openFile{disk: d, name: name, inode: file, incarnation: d.node.incarnation}, nil
}

// label describes a call by the texts before and after the name of the file.
func (f *openFile) label(before, after string) diskLabel {
	label := labelOf(before + f.name + after)
	switch {
	case !f.inode.named:
		label.text = before + f.inode.name + " (deleted)" + after
	case f.inode.name != f.name:
		label.text = before + f.inode.name + after
	}
	return label
}

// perform performs an operation, unless the file is closed or the process that opened it has ended.
func (f *openFile) perform(o operation) error {
	if f.closed || f.incarnation != f.disk.node.incarnation {
		return fmt.Errorf("disk: %s: %w", o.what.key, fs.ErrClosed)
	}
	return f.disk.perform(o)
}

func (f *openFile) ReadAt(p []byte, offset int64) (n int, err error) {
	if offset < 0 {
		return 0, fmt.Errorf("disk: read %s at %d: %w", f.name, offset, fs.ErrInvalid)
	}
	err = f.perform(f.disk.reading(f.label("read ", " at "+strconv.FormatInt(offset, 10)), func() error {
		n = f.inode.data.read(p, int(min(offset, maxDiskCapacity)))
		return nil
	}))
	if err == nil && n < len(p) {
		err = io.EOF
	}
	return n, err
}

func (f *openFile) WriteAt(p []byte, offset int64) (n int, err error) {
	if offset < 0 {
		return 0, fmt.Errorf("disk: write %s at %d: %w", f.name, offset, fs.ErrInvalid)
	}
	what := f.label("write "+strconv.Itoa(len(p))+" bytes to ", " at "+strconv.FormatInt(offset, 10))
	err = f.perform(f.disk.writing(what, func() error {
		size, err := f.disk.extend(f.inode, offset+int64(len(p)))
		n = int(max(size-offset, 0))
		if n > 0 {
			f.disk.names.resize(f.inode, max(f.inode.data.size, int(offset)+n))
			f.inode.write(p[:n], int(offset))
		}
		return err
	}))
	return n, err
}

func (f *openFile) Truncate(size int64) error {
	if size < 0 {
		return fmt.Errorf("disk: truncate %s to %d: %w", f.name, size, fs.ErrInvalid)
	}
	what := f.label("truncate ", fmt.Sprint(" to ", size))
	return f.perform(f.disk.writing(what, func() error {
		_, err := f.disk.extend(f.inode, size)
		if err == nil {
			f.disk.names.truncate(f.inode, int(size))
		}
		return err
	}))
}

func (f *openFile) Size() (size int64, err error) {
	err = f.perform(f.disk.reading(f.label("size of ", ""), func() error {
		size = int64(f.inode.data.size)
		return nil
	}))
	return size, err
}

func (f *openFile) Sync() error {
	made := f.inode.writeCount
	return f.perform(f.disk.syncing(f.label("sync ", ""), func() error {
		f.inode.store(made)
		return nil
	}, func() { f.disk.persistSomeWrites(f.label("", ""), f.inode, made) }))
}

func (f *openFile) Close() error {
	if f.closed {
		return fmt.Errorf("disk: close %s: %w", f.name, fs.ErrClosed)
	}
	f.closed = true
	return nil
}

// extend returns the offset, at most end, up to which a file has room. If that is below end, it also returns
// core.ErrNoSpace.
func (d *Disk) extend(file *inode, end int64) (int64, error) {
	room := int64(file.data.size)
	if end <= room {
		return end, nil
	}
	if !d.full {
		others := d.names.used
		if file.named {
			others -= room
		}
		room = max(room, cmp.Or(d.config.Capacity, maxDiskCapacity)-others)
	}
	if end <= room {
		return end, nil
	}
	d.denied++
	return room, fmt.Errorf("disk: %w", core.ErrNoSpace)
}
