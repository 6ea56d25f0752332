package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

var fileSteps = slices.Concat(pathSteps, descriptorSteps)

var pathSteps = []step{
	{"os.Mkdir", 2, func(c *call) string { return result(os.Mkdir(c.path(), 0o755)) }},
	{"os.MkdirAll", 1, func(c *call) string { return result(os.MkdirAll(c.path(), 0o750)) }},
	{"unix.Mkdirat", 1, func(c *call) string { return result(unix.Mkdirat(c.folder(), c.path(), 0o700)) }},
	{"os.Symlink", 2, func(c *call) string { return result(os.Symlink(c.path(), c.path())) }},
	{"unix.Symlinkat", 1, func(c *call) string { return result(unix.Symlinkat(c.path(), c.folder(), c.path())) }},
	{"syscall.Link", 1, func(c *call) string {
		return onTwoPaths(c, unix.AT_FDCWD, func(a, b string) error { return syscall.Link(a, b) })
	}},
	{"unix.Linkat", 1, func(c *call) string {
		from, to, flags := c.folder(), c.folder(), one(c, 0, unix.AT_SYMLINK_FOLLOW)
		return onTwoPaths(c, to, func(a, b string) error { return unix.Linkat(from, a, to, b, flags) })
	}},
	{"os.Rename", 2, func(c *call) string { return onTwoPaths(c, unix.AT_FDCWD, os.Rename) }},
	{"unix.Renameat2", 2, func(c *call) string {
		from, to, flags := c.folder(), c.folder(), one[uint](c, 0, unix.RENAME_NOREPLACE, unix.RENAME_EXCHANGE)
		return onTwoPaths(c, to, func(a, b string) error { return unix.Renameat2(from, a, to, b, flags) })
	}},
	{"os.Remove", 1, func(c *call) string { return result(os.Remove(c.path())) }},
	{"os.RemoveAll", 1, func(c *call) string { return result(os.RemoveAll(c.path() + "/" + one(c, names...))) }},
	{"unix.Unlinkat", 1, func(c *call) string {
		return result(unix.Unlinkat(c.folder(), c.path(), one(c, 0, unix.AT_REMOVEDIR)))
	}},
	{"os.WriteFile", 2, func(c *call) string {
		name := c.path()
		defer changedPath(name, content)
		return result(os.WriteFile(name, data(c.size()), 0o644))
	}},
	{"os.ReadFile", 1, func(c *call) string {
		text, err := os.ReadFile(c.path())
		return results(digest(text), err)
	}},
	{"syscall.Truncate", 1, func(c *call) string {
		name := c.path()
		changedPath(name, content)
		return result(syscall.Truncate(name, c.offset()))
	}},
	{"os.Chmod", 1, func(c *call) string {
		name := c.path()
		changedPath(name, attributes)
		return result(os.Chmod(name, one[fs.FileMode](c, 0o700, 0o751, 0o777)))
	}},
	{"os.Chtimes", 1, func(c *call) string {
		name, at := c.path(), time.Unix(one[int64](c, 1, 2e9), 5)
		if err := os.Chtimes(name, at, at); err != nil {
			return result(err)
		}
		var status unix.Stat_t
		return results(&status.Mtim, unix.Stat(name, &status))
	}},
	{"unix.Setxattr", 1, func(c *call) string {
		name := c.path()
		changedPath(name, attributes)
		set := []func(string, string, []byte, int) error{unix.Setxattr, unix.Lsetxattr}[one(c, 0, 1)]
		return result(set(name, attribute, data(4), one(c, 0, unix.XATTR_CREATE, unix.XATTR_REPLACE)))
	}},
	{"unix.Removexattr", 1, func(c *call) string {
		name := c.path()
		changedPath(name, attributes)
		return result(unix.Removexattr(name, attribute))
	}},
	{"os.Chdir", 1, func(c *call) string {
		if err := os.Chdir(c.path()); err != nil {
			return result(err)
		}
		return results(syscall.Getwd())
	}},
	{"os.Stat", 1, func(c *call) string { return status(os.Stat(c.path())) }},
	{"os.Lstat", 1, func(c *call) string { return status(os.Lstat(c.path())) }},
	{"unix.Statx", 1, func(c *call) string {
		var s unix.Statx_t
		err := unix.Statx(c.folder(), c.path(), one(c, 0, unix.AT_SYMLINK_NOFOLLOW), unix.STATX_BASIC_STATS, &s)
		if s.Mode&unix.S_IFMT == unix.S_IFDIR {
			s.Size, s.Nlink = 0, 0
		}
		return results(fmt.Sprintf("%o %d %d", s.Mode, s.Size, s.Nlink), err)
	}},
	{"syscall.Access", 1, func(c *call) string { return result(syscall.Access(c.path(), one[uint32](c, 0, 1, 2))) }},
	{"os.Readlink", 1, func(c *call) string { return results(os.Readlink(c.path())) }},
	{"filepath.EvalSymlinks", 1, func(c *call) string { return results(filepath.EvalSymlinks(c.path())) }},
	{"os.ReadDir", 1, func(c *call) string {
		entries, err := os.ReadDir(c.path())
		return results(slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return len(e.Name()) > 1 }), err)
	}},
	{"os.Root.Stat", 1, func(c *call) string {
		root, err := os.OpenRoot(c.path())
		if err != nil {
			return result(err)
		}
		defer root.Close()
		return status(root.Stat(c.path()))
	}},
}

// path takes the next path. Relative ones fail in a removed working folder on a node, so it leaves such a folder.
func (c *call) path() string {
	if isRemoved(unix.AT_FDCWD) {
		check(os.Chdir("/"))
	}
	name := c.Paths[0]
	c.Paths[0] = c.Paths[1]
	c.show(name)
	return name
}

// folder takes the next argument: a descriptor at which relative paths begin.
func (c *call) folder() int {
	if f := c.file(); f != nil && !isRemoved(fd(f)) {
		return fd(f)
	}
	return unix.AT_FDCWD
}

func isRemoved(fd int) bool {
	var status unix.Stat_t
	err := unix.Fstatat(fd, "", &status, unix.AT_EMPTY_PATH)
	return err != nil || status.Nlink == 0 || status.Mode&unix.S_IFMT != unix.S_IFDIR
}

// onTwoPaths links or renames. If the second path has a loop of links, a node complains about that one first. Landlock
// refuses to link the root before the kernel finds that it is a folder.
func onTwoPaths(c *call, folder int, do func(a, b string) error) string {
	a, b := c.path(), c.path()
	loops := errors.Is(unix.Fstatat(folder, b, new(unix.Stat_t), 0), unix.ELOOP)
	err := do(a, b)
	if loops && err != nil {
		return "fails"
	}
	return strings.Replace(result(err), "EXDEV", "EPERM", 1)
}

func status(info fs.FileInfo, err error) string {
	switch {
	case err != nil:
		return result(err)
	case info.IsDir():
		return results(info.Mode(), nil)
	}
	return results(fmt.Sprint(info.Mode(), info.Size(), info.Sys().(*syscall.Stat_t).Nlink), nil)
}
