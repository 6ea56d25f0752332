package main

import (
	"io"
	"os"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

var files []*os.File // that are open

var descriptorSteps = []step{
	{"os.OpenFile", 5, func(c *call) string {
		return keep(c, func(name string, flags int) (*os.File, error) {
			return os.OpenFile(name, flags, 0o640)
		})
	}},
	{"unix.Openat", 2, func(c *call) string {
		return keep(c, func(name string, flags int) (*os.File, error) {
			number, err := unix.Openat(c.folder(), name, flags, 0o600)
			return os.NewFile(uintptr(number), name), err
		})
	}},
	{"os.Open", 2, func(c *call) string { return opened(os.Open(c.path())) }},
	{"O_TMPFILE", 1, func(c *call) string {
		return opened(os.OpenFile(c.path(), os.O_RDWR|unix.O_TMPFILE|one(c, 0, os.O_SYNC), 0o600))
	}},
	onFile("AT_EMPTY_PATH", 2, func(c *call, f *os.File) string {
		if must(f.Stat()).IsDir() {
			return skipped
		}
		return result(unix.Linkat(fd(f), "", unix.AT_FDCWD, c.path(), unix.AT_EMPTY_PATH))
	}),
	onFile("syscall.Dup", 1, func(_ *call, f *os.File) string {
		return opened(os.NewFile(uintptr(must(syscall.Dup(fd(f)))), f.Name()), nil)
	}),
	onFile("File.Close", 1, func(_ *call, f *os.File) string {
		files = slices.DeleteFunc(files, func(other *os.File) bool { return other == f })
		return result(f.Close())
	}),
	onFile("File.Chdir", 1, func(_ *call, f *os.File) string { return result(f.Chdir()) }),
	onFile("File.Stat", 1, func(_ *call, f *os.File) string { return status(f.Stat()) }),
	onFile("File.Seek", 1, func(c *call, f *os.File) string { return results(f.Seek(c.offset(), one(c, 0, 1))) }),
	onFile("File.Read", 1, func(c *call, f *os.File) string {
		b := make([]byte, c.size())
		n, err := f.Read(b)
		return results(digest(b[:n]), err)
	}),
	onFile("syscall.Pread", 1, func(c *call, f *os.File) string {
		b := make([]byte, c.size())
		n, err := syscall.Pread(fd(f), b, c.offset())
		return results(digest(b[:max(n, 0)]), err)
	}),
	onFile("File.Write", 3, func(c *call, f *os.File) string { return results(writing(f).Write(data(c.size()))) }),
	onFile("syscall.Pwrite", 2, func(c *call, f *os.File) string {
		return results(syscall.Pwrite(fd(writing(f)), data(c.size()), c.offset()))
	}),
	onFile("unix.Writev", 1, func(c *call, f *os.File) string {
		return results(unix.Writev(fd(writing(f)), [][]byte{data(c.size()), data(c.size())}))
	}),
	onFile("unix.Pwritev2", 2, func(c *call, f *os.File) string {
		flags := one(c, 0, unix.RWF_APPEND, unix.RWF_DSYNC, unix.RWF_SYNC, unix.RWF_APPEND|unix.RWF_DSYNC)
		if flags&(unix.RWF_DSYNC|unix.RWF_SYNC) == 0 {
			writing(f)
		}
		return results(unix.Pwritev2(fd(f), [][]byte{data(c.size()), data(3)}, c.offset()-1, flags))
	}),
	onFile("io.Copy", 2, func(c *call, f *os.File) string {
		return results(io.Copy(writing(f), io.LimitReader(c.file(), int64(c.size()))))
	}),
	onFile("syscall.Sendfile", 1, func(c *call, f *os.File) string {
		from, at := c.file(), c.offset()
		if os.SameFile(must(from.Stat()), must(f.Stat())) { // what that reads depends on the kernel's buffers
			return skipped
		}
		return results(syscall.Sendfile(fd(writing(f)), fd(from), &at, c.size()))
	}),
	onFile("File.Truncate", 1, func(c *call, f *os.File) string {
		return result(changed(f, content).Truncate(c.offset()))
	}),
	onFile("unix.Fallocate", 1, func(c *call, f *os.File) string {
		const keeps = unix.FALLOC_FL_KEEP_SIZE
		mode := one[uint32](c, 0, keeps, keeps|unix.FALLOC_FL_PUNCH_HOLE, unix.FALLOC_FL_ZERO_RANGE)
		return result(unix.Fallocate(fd(changed(f, content)), mode, c.offset(), int64(c.size())))
	}),
	onFile("unix.Mmap", 2, writeMapped),
	onFile("File.Chmod", 1, func(c *call, f *os.File) string {
		return result(changed(f, attributes).Chmod(one[os.FileMode](c, 0o700, 0o711)))
	}),
	onFile("unix.Fsetxattr", 1, func(_ *call, f *os.File) string {
		return result(unix.Fsetxattr(fd(changed(f, attributes)), attribute, data(9), 0))
	}),
	onFile("sync", 5, sync),
}

func onFile(name string, weight int, run func(*call, *os.File) string) step {
	return step{name, weight, func(c *call) string {
		if len(files) == 0 {
			return skipped
		}
		return run(c, c.file())
	}}
}

// file takes the next argument: an open file, or nil if there is none.
func (c *call) file() *os.File {
	if len(files) == 0 {
		return nil
	}
	i := c.index(len(files))
	c.show(i)
	return files[i]
}

func (c *call) offset() int64 { return one[int64](c, 0, 1, 100, 4095, 4096, 10_000) }

// size takes a number of bytes, rarely more than a record of the disk can have.
func (c *call) size() int {
	return one(c, 1, 0, 7, 7, 100, 100, 512, 512, 4096, 4096, 5000, 5000, 5000, 9000, 9000, 9000, 270_000)
}

func fd(f *os.File) int { return int(f.Fd()) }

// keep opens a file with flags, for later steps.
func keep(c *call, open func(name string, flags int) (*os.File, error)) string {
	flags := one(c, os.O_RDWR, os.O_RDWR, os.O_WRONLY, os.O_RDONLY) |
		one(c, os.O_CREATE, os.O_CREATE, 0, os.O_CREATE|os.O_EXCL) |
		one(c, 0, 0, os.O_APPEND, os.O_TRUNC, unix.O_NOFOLLOW) | one(c, 0, os.O_SYNC, unix.O_DSYNC)
	f, err := open(c.path(), flags)
	if err == nil && flags&os.O_TRUNC != 0 {
		changed(f, content)
	}
	return opened(f, err)
}

func opened(f *os.File, err error) string {
	if err == nil {
		files = append(files, f)
	}
	return result(err)
}

// writeMapped changes a file through memory, and may sync it before or after that is unmapped.
func writeMapped(c *call, f *os.File) string {
	info := must(f.Stat())
	if info.IsDir() {
		return skipped
	}
	memory, err := unix.Mmap(fd(f), 0, 1, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return result(err)
	}
	memory = must(unix.Mremap(memory, int(info.Size())+1, unix.MREMAP_MAYMOVE))
	copy(memory[min(c.offset(), info.Size()):info.Size()], data(c.size()))
	switch one(c, "msync", "sync", "nothing") {
	case "msync":
		check(unix.Msync(memory, unix.MS_SYNC))
	case "sync":
		sync(c, changed(f, content))
	default:
		changed(f, content)
	}
	return result(unix.Munmap(memory))
}
