package nodedisk

import (
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// identify returns the device, the inode number and the raw mode of a file, as stat(2) reports them.
func identify(info fs.FileInfo) (device, number, mode uint64) {
	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0, 0, 0
	}
	return s.Dev, s.Ino, uint64(s.Mode)
}

// makeSpecial creates a special file: a socket or a named pipe.
func makeSpecial(path string, mode uint64) error {
	if err := syscall.Mknod(path, uint32(mode), 0); err != nil {
		return &os.PathError{Op: "mknod", Path: path, Err: err}
	}
	return nil
}

// setModified sets the modification and access times of a file, in ns since 1970. It does not follow a symbolic link.
func setModified(path string, modified int64) error {
	t := unix.NsecToTimespec(modified)
	if err := unix.UtimesNanoAt(unix.AT_FDCWD, path, []unix.Timespec{t, t}, unix.AT_SYMLINK_NOFOLLOW); err != nil {
		return &os.PathError{Op: "utimensat", Path: path, Err: err}
	}
	return nil
}

// setExtended sets an extended attribute. It does not follow a symbolic link.
func setExtended(path, name string, value []byte) error {
	if err := unix.Lsetxattr(path, name, value, 0); err != nil {
		return &os.PathError{Op: "setxattr " + name, Path: path, Err: err}
	}
	return nil
}

// hasExtended reports whether a file may have extended attributes. It does not follow a symbolic link.
func hasExtended(path string) bool {
	size, err := unix.Llistxattr(path, nil)
	return size > 0 || err != nil && err != unix.ENOTSUP
}

// takeOver gives a file to the user and group of this process.
func takeOver(path string, info fs.FileInfo) error {
	user, group := os.Geteuid(), os.Getegid()
	if s, ok := info.Sys().(*syscall.Stat_t); ok && int(s.Uid) == user && int(s.Gid) == group {
		return nil
	}
	return os.Lchown(path, user, group)
}

const (
	seekData = 3 // whence of a Seek to the next byte that is not in a hole
	seekHole = 4 // whence of a Seek to the next hole
)
