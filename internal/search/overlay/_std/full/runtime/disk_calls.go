// Added to package runtime by windtunnel: the system calls on files, and what their arguments are.

package runtime

import (
	"internal/goarch"
	"unsafe"
)

// seededDiskNormalize replaces system calls that only amd64 has by equivalents that arm64 has too.
func seededDiskNormalize(call *[7]uintptr) { // call is the system call's number and its arguments
	if goarch.IsAmd64 == 0 {
		return
	}
	const (
		sys_open      = 2
		sys_stat      = 4
		sys_lstat     = 6
		sys_access    = 21
		sys_rename    = 82
		sys_mkdir     = 83
		sys_rmdir     = 84
		sys_creat     = 85
		sys_link      = 86
		sys_unlink    = 87
		sys_symlink   = 88
		sys_readlink  = 89
		sys_chmod     = 90
		sys_chown     = 92
		sys_lchown    = 94
		sys_utime     = 132
		sys_mknod     = 133
		sys_utimes    = 235
		sys_futimesat = 261
	)
	a, b, c := call[1], call[2], call[3]
	switch call[0] {
	case sys_open:
		*call = [7]uintptr{sys_openat, linux_AT_FDCWD, a, b, c}
	case sys_stat:
		*call = [7]uintptr{sys_newfstatat, linux_AT_FDCWD, a, b}
	case sys_lstat:
		*call = [7]uintptr{sys_newfstatat, linux_AT_FDCWD, a, b, linux_AT_SYMLINK_NOFOLLOW}
	case sys_access:
		*call = [7]uintptr{sys_faccessat, linux_AT_FDCWD, a, b}
	case sys_rename:
		*call = [7]uintptr{sys_renameat, linux_AT_FDCWD, a, linux_AT_FDCWD, b}
	case sys_mkdir:
		*call = [7]uintptr{sys_mkdirat, linux_AT_FDCWD, a, b}
	case sys_rmdir:
		*call = [7]uintptr{sys_unlinkat, linux_AT_FDCWD, a, linux_AT_REMOVEDIR}
	case sys_creat:
		*call = [7]uintptr{sys_openat, linux_AT_FDCWD, a, linux_O_CREAT | linux_O_TRUNC | _O_WRONLY, b}
	case sys_link:
		*call = [7]uintptr{sys_linkat, linux_AT_FDCWD, a, linux_AT_FDCWD, b}
	case sys_unlink:
		*call = [7]uintptr{sys_unlinkat, linux_AT_FDCWD, a}
	case sys_symlink:
		*call = [7]uintptr{sys_symlinkat, a, linux_AT_FDCWD, b}
	case sys_readlink:
		*call = [7]uintptr{sys_readlinkat, linux_AT_FDCWD, a, b, c}
	case sys_chmod:
		*call = [7]uintptr{sys_fchmodat, linux_AT_FDCWD, a, b}
	case sys_chown:
		*call = [7]uintptr{sys_fchownat, linux_AT_FDCWD, a, b, c}
	case sys_lchown:
		*call = [7]uintptr{sys_fchownat, linux_AT_FDCWD, a, b, c, linux_AT_SYMLINK_NOFOLLOW}
	case sys_mknod:
		*call = [7]uintptr{sys_mknodat, linux_AT_FDCWD, a, b, c}
	case sys_utime:
		*call = [7]uintptr{sys_utimensat, linux_AT_FDCWD, a, seededDiskNanoseconds(b, false)}
	case sys_utimes:
		*call = [7]uintptr{sys_utimensat, linux_AT_FDCWD, a, seededDiskNanoseconds(b, true)}
	case sys_futimesat:
		*call = [7]uintptr{sys_utimensat, a, b, seededDiskNanoseconds(c, true)}
	}
}

// seededDiskNanoseconds converts two times in seconds, each perhaps followed by microseconds, to the times of
// utimensat.
func seededDiskNanoseconds(times uintptr, micro bool) uintptr {
	switch {
	case times == 0:
		return 0
	case micro:
		t := (*[4]int64)(unsafe.Pointer(times))
		seededScratch().times = [4]int64{t[0], t[1] * 1e3, t[2], t[3] * 1e3}
	default:
		t := (*[2]int64)(unsafe.Pointer(times))
		seededScratch().times = [4]int64{t[0], 0, t[1], 0}
	}
	return uintptr(unsafe.Pointer(&seededScratch().times))
}

// seededDiskPaths returns a mask with bit i set if argument i of the system call is a path.
func seededDiskPaths(trap uintptr) int {
	switch trap {
	case sys_truncate, sys_chdir, sys_statfs, sys_setxattr, sys_lsetxattr, sys_getxattr, sys_lgetxattr, sys_listxattr,
		sys_llistxattr, sys_removexattr, sys_lremovexattr:
		return 1 << 1
	case sys_openat, sys_mkdirat, sys_mknodat, sys_fchownat, sys_newfstatat, sys_unlinkat, sys_readlinkat, sys_fchmodat,
		sys_faccessat, sys_utimensat, sys_statx, sys_faccessat2, sys_fchmodat2, sys_inotify_add_watch:
		return 1 << 2
	case sys_renameat, sys_renameat2, sys_linkat:
		return 1<<2 | 1<<4
	case sys_symlinkat:
		return 1 << 3
	}
	return 0
}

// seededLast says what a system call does if the last name of a path is a symbolic link.
type seededLast int

const (
	seededFollow      seededLast = iota // follows the link
	seededFollowSlash                   // follows the link only if a slash comes after it
	seededFollowName                    // follows the link only if no slash comes after it
	seededKeep                          // creates, renames or removes the link itself
)

// seededDiskLast returns what a call does with a link at the end of the path in the given argument.
func seededDiskLast(call *[7]uintptr, argument int) seededLast {
	follows := true
	switch call[0] {
	case sys_mkdirat, sys_mknodat, sys_unlinkat, sys_renameat, sys_renameat2, sys_symlinkat:
		return seededKeep
	case sys_linkat:
		if argument == 4 {
			return seededKeep
		}
		follows = call[5]&linux_AT_SYMLINK_FOLLOW != 0
	case sys_openat:
		follows = call[3]&linux_O_NOFOLLOW == 0
		switch {
		case call[3]&linux_O_CREAT == 0:
		case follows && call[3]&linux_O_EXCL == 0:
			return seededFollowName
		default:
			return seededKeep
		}
	case sys_statx:
		follows = call[3]&linux_AT_SYMLINK_NOFOLLOW == 0
	case sys_newfstatat, sys_utimensat, sys_faccessat2, sys_fchmodat2:
		follows = call[4]&linux_AT_SYMLINK_NOFOLLOW == 0
	case sys_fchownat:
		follows = call[5]&linux_AT_SYMLINK_NOFOLLOW == 0
	case sys_inotify_add_watch:
		follows = call[3]&linux_IN_DONT_FOLLOW == 0
	case sys_readlinkat, sys_lsetxattr, sys_lgetxattr, sys_llistxattr, sys_lremovexattr:
		follows = false
	}
	if follows {
		return seededFollow
	}
	return seededFollowSlash
}

func seededDiskIsSync(trap uintptr) bool {
	return trap == sys_fsync || trap == sys_fdatasync || trap == sys_msync || trap == sys_sync || trap == sys_syncfs
}

// seededDiskReads reports whether a system call reads from a descriptor.
func seededDiskReads(trap uintptr) bool {
	switch trap {
	case sys_read, sys_pread64, sys_readv, sys_preadv, sys_preadv2:
		return true
	}
	return false
}

// seededDiskTarget returns the descriptor to which a system call writes, or 0.
func seededDiskTarget(call *[7]uintptr) uintptr {
	switch call[0] {
	case sys_write, sys_pwrite64, sys_writev, sys_pwritev, sys_pwritev2, sys_sendfile, sys_fallocate:
		return call[1]
	case sys_splice, sys_copy_file_range:
		return call[3]
	}
	return 0
}

// seededDiskChanges reports whether a system call changes files, or writes to any descriptor.
func seededDiskChanges(call *[7]uintptr) bool {
	switch call[0] {
	case sys_openat:
		return call[3]&(linux_O_CREAT|linux_O_TRUNC|linux__O_TMPFILE) != 0
	case sys_mkdirat, sys_mknodat, sys_unlinkat, sys_renameat, sys_renameat2, sys_linkat, sys_symlinkat, sys_truncate,
		sys_ftruncate, sys_fchmod, sys_fchmodat, sys_fchmodat2, sys_utimensat, sys_fchownat,
		sys_setxattr, sys_lsetxattr, sys_fsetxattr, sys_removexattr, sys_lremovexattr, sys_fremovexattr:
		return true
	}
	return seededDiskTarget(call) != 0
}

// seededDiskModifies reports whether a system call changes files, or opens one so that it can be changed.
func seededDiskModifies(call *[7]uintptr) bool {
	return seededDiskChanges(call) || call[0] == sys_openat && call[3]&linux_O_ACCMODE != 0
}

// seededFlagsOf returns the flags with which a descriptor is open, and 0 if it is not.
func seededFlagsOf(fd uintptr) uintptr {
	flags, errno := seededSystemCall(sys_fcntl, fd, linux_F_GETFL, 0, 0)
	if errno != 0 {
		return 0
	}
	return flags
}

// seededPositionOf returns the offset at which a descriptor reads and writes.
func seededPositionOf(fd uintptr) uintptr {
	at, _ := seededSystemCall(sys_lseek, fd, 0, linux_SEEK_CUR, 0)
	return at
}
