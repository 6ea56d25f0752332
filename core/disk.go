package core

import (
	"errors"
	"io"
)

// ErrNoSpace says that a disk is full. What was written before is unchanged.
var ErrNoSpace = errors.New("no space left on the disk")

// Disk is a folder of files, which outlive the process that writes them. Package transport implements it with a folder
// of the machine, and package sim with a simulated disk that loses what a real one may lose.
//
// What was written can be read at once, by every user of the Disk. It survives the end of the process, but a crash of
// the machine keeps only what was synced before:
//
//   - [File.Sync] makes the content and the size of a file survive, but not its name.
//   - [Disk.Sync] makes the names survive: which files were created, renamed and removed.
//
// Without Sync, a crash may keep a write, lose it, or keep some of its sectors. It may keep a later write and lose an
// earlier one, and may leave zeros where a file had grown. Changes of names take effect in order: if one is lost, all
// later ones are. To replace a file in one step, write a new file, sync it, rename it, and sync the Disk.
//
// Data that a process finds at its start may have been written by an earlier process that died before it could sync.
// That data is as unsafe as if the new process had just written it.
//
// After a Sync that returned an error, it is unknown what of the earlier writes survives, and a later Sync that returns
// nil does not change that, although they can still be read: write them again, to another file if they must not be
// lost.
//
// A name has no folder: "wal-1". Errors match the errors of package io/fs: fs.ErrNotExist, fs.ErrInvalid for a name
// that cannot be used, fs.ErrClosed. All methods may be called by several tasks, and may wait: do not call them while
// holding a lock of NewLocker that others need in the meantime.
type Disk interface {
	// Create creates an empty file, or truncates an existing file with this name.
	Create(name string) (File, error)
	// Open opens a file for reading and writing.
	Open(name string) (File, error)
	// Rename gives a file another name, in one step. A file that had the name before is removed.
	Rename(from, to string) error
	// Remove removes a file. A task that has it open can continue to use it. On Windows, file systems other than NTFS
	// keep the name of an open file until it is closed, and cannot replace it.
	Remove(name string) error
	// Names returns the names of all files, sorted.
	Names() ([]string, error)
	// Sync makes all changes of names so far survive a crash.
	Sync() error
}

// File is an open file of a [Disk].
type File interface {
	// ReadAt returns io.EOF when the file ends before p is full.
	io.ReaderAt
	// WriteAt writes at an offset, which may be past the end: the gap is filled with zeros.
	io.WriterAt
	// Truncate sets the size. A file that grows is filled with zeros.
	Truncate(size int64) error
	Size() (int64, error)
	// Sync makes everything that was written to the file so far survive a crash.
	Sync() error
	// Close does not sync.
	Close() error
}
