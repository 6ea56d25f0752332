package sourcetree

import (
	"os"
	"path/filepath"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// realPath returns the path of an existing file in the form in which the overlay's guard against writes sees it: its
// folders are spelled as they were created, although the file system ignores case.
func realPath(path string) (string, error) {
	path, err := filepath.EvalSymlinks(path)
	if err != nil || !filepath.IsAbs(path) || path == "/" {
		return path, err
	}
	folder, err := os.OpenFile(path, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		parent, err := realPath(filepath.Dir(path))
		return filepath.Join(parent, filepath.Base(path)), err
	}
	defer folder.Close()
	var pinner runtime.Pinner // keeps the buffer off the stack, which could move.
	defer pinner.Unpin()
	buffer := new([unix.PathMax]byte)
	pinner.Pin(buffer)
	_, err = unix.FcntlInt(folder.Fd(), unix.F_GETPATH, int(uintptr(unsafe.Pointer(buffer))))
	return unix.ByteSliceToString(buffer[:]), err
}
