// Package scratch deletes the folders that windtunnel has made. The programs under test write to these folders, so a
// deletion follows no link and enters no mount point.
//
// A mount point cannot be recognized by its device, because a bind mount may have the same device as its parent. The
// package asks the kernel instead: it tries to remove a folder, and enters it only if the error is "not empty". The
// error for a mount point is "busy".
//
//simvet:outside it deletes real files
package scratch

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

var errNotFolder = errors.New("it is a link or a file where a folder is expected")

// Remove deletes path with all that is in it, read-only folders included. A missing or empty path is no error. Remove
// deletes what it can, and its error names the first entry that is left.
//
// The folders that lead to path are trusted. If another program could have replaced one of them, use [RemoveIn].
func Remove(path string) error {
	if path == "" {
		return nil
	}
	if last := filepath.Base(path); last == "." || !filepath.IsLocal(last) {
		return notRemoved(path, fs.ErrInvalid)
	}
	path = filepath.Clean(path) // A final slash would follow a link.
	if err := os.Remove(path); !errors.Is(err, fs.ErrExist) {
		return notRemoved(path, err)
	}
	parent, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return notRemoved(path, err)
	}
	defer parent.Close()
	return remove(parent, filepath.Base(path))
}

// RemoveIn is [Remove] for a path below root. It fails if a link or a mount point lies between root and name.
func RemoveIn(root *os.Root, name string) error {
	if !filepath.IsLocal(name) || filepath.Clean(name) == "." {
		return notRemoved(name, fs.ErrInvalid)
	}
	name = filepath.Clean(name)
	first, rest, nested := strings.Cut(name, string(filepath.Separator))
	if !nested {
		return remove(root, name)
	}
	if _, err := root.Lstat(name); err != nil {
		return notRemoved(filepath.Join(root.Name(), name), err)
	}
	path := filepath.Join(root.Name(), first)
	info, err := root.Lstat(first)
	if err != nil || !info.IsDir() {
		return notRemoved(path, cmp.Or(err, errNotFolder))
	}
	// The folder is not empty, so Remove cannot succeed. Its error only tells whether the folder is a mount point.
	if err := root.Remove(first); !errors.Is(err, fs.ErrExist) {
		return notRemoved(path, err)
	}
	return inside(root, first, func(folder *os.Root) error { return RemoveIn(folder, rest) })
}

// RemoveBelow is [RemoveIn] for a path that begins with the path of a trusted folder.
func RemoveBelow(folder, path string) error {
	name, err := filepath.Rel(folder, path)
	if err != nil {
		return notRemoved(path, err)
	}
	root, err := os.OpenRoot(folder)
	if err != nil {
		return notRemoved(path, err)
	}
	defer root.Close()
	return RemoveIn(root, name)
}

// remove deletes an entry of parent.
func remove(parent *os.Root, name string) error {
	err := parent.Remove(name)
	if errors.Is(err, fs.ErrExist) {
		if err := inside(parent, name, removeEntries); err != nil {
			return err
		}
		err = parent.Remove(name)
	}
	if err != nil {
		return notRemoved(filepath.Join(parent.Name(), name), err)
	}
	return nil
}

func removeEntries(folder *os.Root) error {
	list, err := folder.Open(".")
	if err != nil {
		return notRemoved(folder.Name(), err)
	}
	names, err := list.Readdirnames(0)
	err = notRemoved(folder.Name(), cmp.Or(err, list.Close()))
	for _, name := range names {
		err = cmp.Or(err, remove(folder, name))
	}
	return err
}

// inside calls use with an entry of parent that is no mount point. That folder is writable during the call.
func inside(parent *os.Root, name string, use func(*os.Root) error) error {
	info, err := parent.Lstat(name)
	if err != nil || !info.IsDir() {
		return notRemoved(filepath.Join(parent.Name(), name), cmp.Or(err, errNotFolder))
	}
	if info.Mode().Perm()&0o700 != 0o700 && parent.Chmod(name, info.Mode()|0o700) == nil {
		defer func() { _ = parent.Chmod(name, info.Mode()) }()
	}
	folder, err := parent.OpenRoot(name)
	if err != nil {
		return notRemoved(filepath.Join(parent.Name(), name), err)
	}
	defer folder.Close()
	// OpenRoot follows a link that has replaced the folder in the meantime.
	if opened, err := folder.Stat("."); err != nil || !os.SameFile(info, opened) {
		return notRemoved(folder.Name(), cmp.Or(err, errNotFolder))
	}
	return use(folder)
}

// notRemoved returns the error for an entry that stays because of err, or nil if err says that the entry is gone.
func notRemoved(path string, err error) error {
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		err = failed.Err
	}
	if errors.Is(err, syscall.EBUSY) {
		return fmt.Errorf("%s was not removed, because something is mounted there: %w", path, err)
	}
	return fmt.Errorf("%s was not removed: %w", path, err)
}
