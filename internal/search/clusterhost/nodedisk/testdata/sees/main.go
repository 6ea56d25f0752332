// Command sees prints what a program can learn of its disk, and uses it in every way that the records have to follow.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sort"
	"time"

	"golang.org/x/sys/unix"
)

func main() {
	must(os.MkdirAll("/data/deep", 0o750))
	must(os.Chdir("/data"))
	folder, err := os.Getwd()
	must(err)
	below, err := unix.Getwd()
	must(err)
	fmt.Println("works in", folder, below)
	must(os.Chdir("../../../.."))
	root, err := unix.Getwd()
	must(err)
	fmt.Println("root is", root)
	for _, name := range []string{"b", "a", "d", "c"} {
		must(os.WriteFile("/data/"+name, []byte(name), 0o640))
		time.Sleep(time.Second)
	}
	open, err := os.Open("data")
	must(err)
	names, err := open.Readdirnames(-1)
	must(err)
	fmt.Println("names", names, sort.StringsAreSorted(names))
	for _, name := range []string{"/data/a", "/data/b", "/data"} {
		info, err := os.Stat(name)
		must(err)
		fmt.Println(name, info.Mode(), time.Since(info.ModTime()).Round(time.Second))
	}
	must(os.Symlink("/data/a", "/absolute"))
	must(os.Symlink("data/b", "relative"))
	for _, name := range []string{"/absolute", "relative"} {
		target, err := os.Readlink(name)
		must(err)
		text, err := os.ReadFile(name)
		must(err)
		fmt.Println(name, "leads to", target, string(text))
	}
	_, err = os.Stat("/etc/passwd")
	must(err)
	must(os.MkdirAll("/etc", 0o755))
	must(os.WriteFile("/etc/passwd", []byte("nobody"), 0o600))
	text, err := os.ReadFile("/etc/passwd")
	must(err)
	fmt.Println("own settings:", string(text))

	changes()
	fmt.Println("done")
}

// changes changes files in ways that are not a simple write.
func changes() {
	file, err := os.Create("/many")
	must(err)
	_, err = file.Write(make([]byte, 1<<20)) // longer than a record
	must(err)
	_, err = unix.Pwritev(int(file.Fd()), [][]byte{[]byte("one"), []byte("two")}, 4095)
	must(err)
	must(unix.Fallocate(int(file.Fd()), 0, 0, 64<<20))
	must(unix.Fallocate(int(file.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 4096, 1))
	from, err := os.Open("/data/a")
	must(err)
	_, err = file.Seek(10000, io.SeekStart)
	must(err)
	_, err = io.Copy(file, from) // by copy_file_range
	must(err)
	must(unix.Truncate("/many", 32<<20))
	memory, err := unix.Mmap(int(file.Fd()), 0, 8192, unix.PROT_READ, unix.MAP_SHARED)
	must(err)
	must(unix.Mprotect(memory, unix.PROT_READ|unix.PROT_WRITE))
	copy(memory, "mapped")
	must(unix.Munmap(memory))
	must(os.Link("/many", "/data/deep/linked"))
	must(os.Rename("/data/deep", "/data/moved"))
	must(os.Remove("/data/c"))
	must(os.Mkdir("/empty", 0o700))
	must(os.Remove("/empty"))
	must(os.Chmod("/data/d", 0o600))
	must(os.Chtimes("/data/d", time.Unix(1e9, 0), time.Unix(1e9, 0)))
	unnamed, err := unix.Open("/data", unix.O_TMPFILE|unix.O_RDWR, 0o600)
	must(err)
	_, err = unix.Write(unnamed, []byte("unnamed"))
	must(err)
	must(unix.Linkat(unix.AT_FDCWD, fmt.Sprintf("/proc/self/fd/%d", unnamed), unix.AT_FDCWD, "/data/named",
		unix.AT_SYMLINK_FOLLOW))
	must(unix.Renameat2(unix.AT_FDCWD, "/data/a", unix.AT_FDCWD, "/data/b", unix.RENAME_EXCHANGE))
	matches, err := filepath.Glob("/data/*")
	must(err)
	fmt.Println(matches)
}

func must(err error) {
	if err == nil {
		return
	}
	var path *os.PathError
	if errors.As(err, &path) {
		fmt.Println("at", path.Path)
	}
	panic(err)
}
