package transport

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/errno"
)

// folder is a core.Disk in a folder of the machine.
type folder struct{ path string }

// OpenDisk returns a folder of the machine as a core.Disk, and creates it if it does not exist. Only the owner of the
// process may read what it creates. Several processes may open one folder: OpenDisk does not lock it.
func OpenDisk(path string) (core.Disk, error) {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, fmt.Errorf("disk: %w", err)
	}
	// A file survives a crash only if its folder does, so sync the folder's own name.
	if err := syncFolder(filepath.Dir(filepath.Clean(path))); err != nil && !errors.Is(err, fs.ErrPermission) {
		return nil, err
	}
	return folder{path}, nil
}

func (f folder) Create(name string) (core.File, error) { return f.open(name, os.O_CREATE|os.O_TRUNC) }

func (f folder) Open(name string) (core.File, error) { return f.open(name, 0) }

func (f folder) open(name string, flags int) (core.File, error) {
	path, err := f.pathOf(name)
	if err != nil {
		return nil, err
	}
	opened, err := openFile(path, os.O_RDWR|flags)
	if err != nil {
		return nil, explainDisk(err)
	}
	return file{opened}, nil
}

// pathOf returns the path of a file. It refuses a name with a folder in it, which could lead out of the disk's folder.
func (f folder) pathOf(name string) (string, error) {
	if !fs.ValidPath(name) || name == "." || strings.ContainsAny(name, `/\:`) {
		return "", fmt.Errorf("disk: %q is not the name of a file: %w", name, fs.ErrInvalid)
	}
	return filepath.Join(f.path, name), nil
}

func (f folder) Rename(from, to string) error {
	old, err := f.pathOf(from)
	if err != nil {
		return err
	}
	next, err := f.pathOf(to)
	if err != nil {
		return err
	}
	return explainDisk(renameFile(old, next))
}

func (f folder) Remove(name string) error {
	path, err := f.pathOf(name)
	if err != nil {
		return err
	}
	return explainDisk(os.Remove(path))
}

func (f folder) Names() ([]string, error) {
	entries, err := os.ReadDir(f.path) // sorted
	if err != nil {
		return nil, explainDisk(err)
	}
	var names []string
	for _, entry := range entries {
		if !entry.IsDir() {
			names = append(names, entry.Name())
		}
	}
	return names, nil
}

func (f folder) Sync() error { return syncFolder(f.path) }

// syncFolder makes the names in a folder survive a crash. Windows has no such call: NTFS logs changes of names itself.
func syncFolder(path string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	opened, err := os.Open(path)
	if err != nil {
		return explainDisk(err)
	}
	return explainDisk(errors.Join(opened.Sync(), opened.Close()))
}

// file is an open file of a folder.
type file struct{ *os.File }

func (f file) WriteAt(p []byte, offset int64) (int, error) {
	n, err := f.File.WriteAt(p, offset)
	return n, explainDisk(err)
}

func (f file) Truncate(size int64) error { return explainDisk(f.File.Truncate(size)) }

func (f file) Size() (int64, error) {
	size, err := f.Seek(0, io.SeekEnd) // On Windows, Stat of a closed file does not return fs.ErrClosed.
	return size, explainDisk(err)
}

func (f file) Sync() error { return explainDisk(f.File.Sync()) }

// explainDisk makes the errors of a full disk match core.ErrNoSpace.
func explainDisk(err error) error {
	if err == nil {
		return nil
	}
	if errno.Is(err, syscall.ENOSPC) {
		err = fmt.Errorf("%w: %w", core.ErrNoSpace, err)
	}
	return fmt.Errorf("disk: %w", err)
}
