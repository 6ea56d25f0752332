package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

const long = 300_000 // bytes; more than a record has

// ways change the file f. Those whose names begin with "unsynced" leave something to lose.
var ways = map[string]func(){
	"unnamed": func() {
		f := open(".", os.O_RDWR|unix.O_TMPFILE)
		must(f.Write(data(long)))
		publish(f)
	},
	"unnamed and mapped": func() {
		f := open(".", os.O_RDWR|unix.O_TMPFILE)
		check(f.Truncate(8192))
		memory := mapped(f, 8192)
		copy(memory, data(8192))
		check(unix.Msync(memory, unix.MS_SYNC))
		publish(f)
	},
	"long write within a page": func() {
		f := synced(long + 100)
		must(f.WriteAt(data(long), 0))
		check(f.Sync())
	},
	"second link": func() {
		f := synced(0)
		snapshot()
		must(f.Write(data(long)))
		check(f.Sync())
	},
	"second link, mapped and closed": func() {
		f := synced(4096)
		memory := mapped(f, 4096)
		check(f.Close())
		snapshot()
		copy(memory, data(4096))
		check(unix.Msync(memory, unix.MS_SYNC))
	},
	"through a link": func() {
		check(os.Symlink("f", "link"))
		f := open("link", os.O_WRONLY|os.O_CREATE)
		must(f.Write(data(10)))
		check(f.Sync())
		syncFolder()
	},
	"remapped": func() {
		f := synced(4096)
		memory := mapped(f, 4096)
		check(f.Truncate(65536))
		memory = must(unix.Mremap(memory, 65536, unix.MREMAP_MAYMOVE))
		copy(memory, data(65536))
		check(unix.Msync(memory, unix.MS_SYNC))
	},
	"partly unmapped": func() {
		f := synced(1 << 17)
		memory := mapped(f, 1<<17)
		check(unix.MunmapPtr(unsafe.Pointer(&memory[0]), 1<<16))
		copy(memory[1<<16:], data(100))
		check(f.Sync())
	},
	"copied with O_SYNC": func() {
		synced(0)
		check(os.WriteFile("source", data(5000), 0o644))
		must(io.Copy(open("f", os.O_WRONLY|os.O_SYNC), open("source", os.O_RDONLY)))
	},
	"unix.Sync": func() {
		check(os.WriteFile("f", data(5000), 0o644))
		unix.Sync()
	},
	"raw fsync": func() {
		f := synced(0)
		must(f.Write(data(10)))
		unix.RawSyscall(unix.SYS_FSYNC, f.Fd(), 0, 0)
	},
	"attribute": func() {
		f := synced(10)
		check(unix.Fsetxattr(fd(f), "user.sum", data(4), 0))
		check(f.Chmod(0o400))
		check(f.Sync())
	},
	"removed attribute": func() {
		f := synced(10)
		check(unix.Setxattr("f", "user.sum", data(4), 0))
		check(f.Sync())
		check(unix.Removexattr("f", "user.sum"))
		check(f.Sync())
	},
	"chmod before a synced name": func() {
		check(synced(10).Chmod(0o600))
		check(os.Mkdir("later", 0o755))
		syncFolder()
	},
	"unsynced chmod":     func() { check(synced(10).Chmod(0o600)) },
	"unsynced attribute": func() { check(unix.Fsetxattr(fd(synced(10)), "user.sum", data(4), 0)) },
	"unsynced beside O_DSYNC": func() {
		must(synced(1<<16).WriteAt(data(4096), 1<<15))
		must(open("f", os.O_WRONLY|unix.O_DSYNC).WriteAt(data(512), 0))
	},
}

func describe() {
	content, err := os.ReadFile("f")
	if err != nil {
		fmt.Println(result(err))
		return
	}
	size, _ := unix.Getxattr("f", "user.sum", make([]byte, 9))
	fmt.Println(len(content), bytes.Count(content, data(1)), bytes.Count(content, []byte{0}),
		must(os.Stat("f")).Mode(), size)
}

// full writes to the file that way "remapped" has left.
func full() {
	f := open("f", os.O_WRONLY)
	fmt.Println("overwrite:", result(errorOf(f.Write(data(10)))),
		result(errorOf(unix.Pwritev(fd(f), [][]byte{data(10), data(10)}, 0))),
		result(errorOf(unix.Writev(fd(f), [][]byte{data(10)}))),
		result(unix.Fallocate(fd(f), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 0, 1<<20)))
	fmt.Println("grow:", result(errorOf(open("f", os.O_WRONLY|os.O_APPEND).Write(data(10)))),
		result(errorOf(unix.Pwritev(fd(f), [][]byte{data(1), data(10)}, 65530))),
		result(errorOf(unix.Pwritev2(fd(f), [][]byte{data(1)}, 0, unix.RWF_APPEND))))
}

func syncFolder() { check(open(".", os.O_RDONLY).Sync()) }

func synced(size int) *os.File {
	f := open("f", os.O_RDWR|os.O_CREATE)
	must(f.Write(bytes.Repeat([]byte("o"), size)))
	check(f.Sync())
	syncFolder()
	return f
}

func mapped(f *os.File, size int) []byte {
	return must(unix.Mmap(fd(f), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED))
}

// snapshot gives f a second name for a while, as backups do.
func snapshot() {
	check(os.Link("f", "snapshot"))
	check(os.Remove("snapshot"))
	syncFolder()
}

// publish gives a synced file without a name the name f.
func publish(f *os.File) {
	check(f.Sync())
	check(unix.Linkat(unix.AT_FDCWD, fmt.Sprint("/proc/self/fd/", f.Fd()), unix.AT_FDCWD, "f", unix.AT_SYMLINK_FOLLOW))
	syncFolder()
}
