package main

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

var names = []string{"a", "b", "c"}

// random makes calls that follow from a seed, on paths with links and dots.
func random(seed uint64) {
	r := rand.New(rand.NewPCG(seed, 0))
	path := func() string {
		parts := make([]string, 1+r.IntN(2)*r.IntN(4))
		for i := range parts {
			parts[i] = []string{"a", "b", "c", "a", "b", "c", "a", "b", ".", ".."}[r.IntN(10)]
		}
		return []string{"", "", "/"}[r.IntN(3)] + strings.Join(parts, "/") + strings.Repeat("/", r.IntN(10)/9)
	}
	unix.Umask(0)
	check(os.Chdir("/"))
	for range 300 {
		kind, a, b := r.IntN(len(calls)), path(), path()
		fmt.Println(kind, a, b, calls[kind](a, b))
	}
	unix.Sync()
	tree()
}

var calls = []func(a, b string) string{
	func(a, _ string) string { return result(unix.Mkdir(a, 0o755)) },
	func(a, b string) string { return result(unix.Symlink(a, b)) },
	func(a, b string) string { return either(result(unix.Link(a, b))) },
	func(a, b string) string {
		return either(result(unix.Linkat(unix.AT_FDCWD, a, unix.AT_FDCWD, b, unix.AT_SYMLINK_FOLLOW)))
	},
	func(a, b string) string { return either(leave(unix.Rename(a, b))) },
	func(a, _ string) string { return result(unix.Unlink(a)) },
	func(a, _ string) string {
		// Both refuse to remove the root or "..", but with different errors.
		return strings.NewReplacer("EBUSY", "EINVAL", "ENOTEMPTY", "EINVAL").Replace(leave(unix.Rmdir(a)))
	},
	func(a, b string) string { return write(a, b, unix.O_CREAT) },
	func(a, b string) string { return write(a, b, unix.O_CREAT|unix.O_EXCL) },
	func(a, b string) string { return write(a, b, unix.O_APPEND|unix.O_NOFOLLOW) },
	func(a, b string) string { return result(unix.Truncate(a, int64(len(b)))) },
	func(a, b string) string { return result(unix.Chmod(a, 0o700+uint32(len(b)))) },
	func(a, _ string) string { return result(unix.Chdir(a)) + " " + must(unix.Getwd()) },
	func(a, _ string) string { return status(os.Stat(a)) + " " + status(os.Lstat(a)) },
	func(a, _ string) string { target, err := os.Readlink(a); return target + " " + result(err) },
}

// either hides which of two wrong paths a call complains about, and that Landlock refuses a link to the root first.
var either = strings.NewReplacer("ELOOP", "ENOENT", "ENOTDIR", "ENOENT", "EXDEV", "EPERM").Replace

// leave returns to the root: the working folder may be gone.
func leave(err error) string {
	check(os.Chdir("/"))
	return result(err)
}

func write(name, text string, flags int) string {
	fd, err := unix.Open(name, unix.O_WRONLY|flags, 0o644)
	if err == nil {
		must(unix.Write(fd, []byte(text)))
		check(unix.Close(fd))
	}
	return result(err)
}

func status(info fs.FileInfo, err error) string {
	switch {
	case err != nil:
		return result(err)
	case info.IsDir():
		return "folder"
	}
	return fmt.Sprint(info.Mode(), info.Size())
}

// tree prints all that random may have made.
func tree() {
	fmt.Println("tree:")
	for _, name := range names {
		filepath.Walk("/"+name, func(path string, info fs.FileInfo, err error) error {
			if err == nil {
				content, _ := os.ReadFile(path)
				target, _ := os.Readlink(path)
				fmt.Printf("%s %v %q %q\n", path, info.Mode(), content, target)
			}
			return nil
		})
	}
}
