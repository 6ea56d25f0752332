//go:build linux || darwin

package sourcetree

import (
	"io/fs"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// inodeOf identifies a file that has several hard links. For other files, ok is false.
func inodeOf(info fs.FileInfo) (_ inode, ok bool) {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok || stat.Nlink < 2 {
		return inode{}, false
	}
	return inode{uint64(stat.Dev), stat.Ino}, true //nolint:unconvert // Dev has 32 bits on macOS.
}

// copyExtended gives a file the extended attributes of another, as far as the user and the file system allow that.
func copyExtended(from, to string) {
	for _, name := range extendedNames(to) {
		_ = unix.Lremovexattr(to, name)
	}
	for _, name := range extendedNames(from) {
		value := readSized(func(buffer []byte) (int, error) { return unix.Lgetxattr(from, name, buffer) })
		_ = unix.Lsetxattr(to, name, value, 0)
	}
}

func extendedNames(path string) []string {
	list := readSized(func(buffer []byte) (int, error) { return unix.Llistxattr(path, buffer) })
	return strings.FieldsFunc(string(list), func(r rune) bool { return r == 0 })
}

// readSized calls read twice, as getxattr needs: without a buffer to get the size, and then with a buffer of that size.
// It returns nil after an error.
func readSized(read func([]byte) (int, error)) []byte {
	size, err := read(nil)
	if err != nil || size == 0 {
		return nil
	}
	buffer := make([]byte, size)
	if size, err = read(buffer); err != nil {
		return nil
	}
	return buffer[:size]
}
