// Added to package runtime by windtunnel: a program that has a disk changes nothing outside of it.
//
// There are two barriers. Paths are resolved within the disk, and the calls that could get around that are refused
// here. Where the kernel has Landlock, it also stops C code and other programs from writing, creating and removing.

package runtime

import (
	"internal/stringslite"
	"unsafe"
)

// seededWritableDevices are the files of the machine that the program may open for writing.
var seededWritableDevices = [...]string{"/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom"}

func seededIsWritableDevice(path string) bool {
	for _, device := range &seededWritableDevices {
		if path == device {
			return true
		}
	}
	return false
}

// seededDiskRefuses returns the error of a system call that the program may not make, or 0.
func seededDiskRefuses(call *[7]uintptr) (errno uintptr) { // call has the number and the arguments
	switch trap := call[0]; trap {
	case sys_io_uring_setup, sys_openat2, sys_setxattrat, sys_removexattrat, sys_file_setattr:
		return linux_ENOSYS // Programs fall back to other calls.
	case sys_mount, sys_umount2, sys_pivot_root, sys_chroot, sys_swapon, sys_swapoff, sys_acct, sys_quotactl,
		sys_open_by_handle_at, sys_open_tree, sys_move_mount, sys_fsopen, sys_fspick, sys_mount_setattr,
		sys_reboot, sys_sethostname, sys_setdomainname, sys_settimeofday, sys_clock_settime:
		return linux_EPERM
	case sys_adjtimex, sys_clock_adjtime:
		settings := call[1]
		if trap == sys_clock_adjtime {
			settings = call[2]
		}
		if settings != 0 && *(*uint32)(unsafe.Pointer(settings)) != 0 { // Without modes, the call only reads.
			return linux_EPERM
		}
	case sys_mknodat:
		if kind := call[3] & linux_S_IFMT; kind == linux_S_IFCHR || kind == linux_S_IFBLK {
			return linux_EPERM
		}
	case sys_fallocate:
		if call[2]&^(linux_FALLOC_FL_KEEP_SIZE|linux_FALLOC_FL_PUNCH_HOLE|linux_FALLOC_FL_ZERO_RANGE) != 0 {
			return linux_EOPNOTSUPP
		}
	case sys_ioctl:
		if call[2] == linux_FICLONE || call[2] == linux_FICLONERANGE {
			return linux_EOPNOTSUPP
		}
		if call[2]&linux_IOC_IN != 0 {
			return seededDiskCheckDescriptor(call[1])
		}
	case sys_fchmod, sys_fchown, sys_fsetxattr, sys_fremovexattr: // allowed even on a read-only descriptor
		return seededDiskCheckDescriptor(call[1])
	}
	return 0
}

// seededDiskCheckDescriptor returns an error if a descriptor has a file of the machine open.
func seededDiskCheckDescriptor(fd uintptr) (errno uintptr) {
	path, errno := seededPathOf(fd)
	if errno != 0 || path[0] != '/' || seededIsBelow(path, seededDiskRoot()) || stringslite.HasPrefix(path, "/memfd:") {
		return errno
	}
	return linux_EROFS
}

// seededDiskLandlock has the kernel confine this thread, and all threads and processes that descend from it. It does
// nothing before Linux 5.19, whose Landlock is the first that lets a file move to another folder.
func seededDiskLandlock() {
	const (
		maxInherited = 64
		changeNames  = 1<<14 - 1<<4 // the rights from LANDLOCK_ACCESS_FS_REMOVE_DIR to _REFER
		makeDevices  = linux_LANDLOCK_ACCESS_FS_MAKE_CHAR | linux_LANDLOCK_ACCESS_FS_MAKE_BLOCK
	)
	version, errno := seededSystemCall(sys_landlock_create_ruleset, 0, 0, linux_LANDLOCK_CREATE_RULESET_VERSION, 0)
	if errno != 0 || version < 2 {
		return
	}
	content, scopes := uint64(linux_LANDLOCK_ACCESS_FS_WRITE_FILE), uint64(0)
	if version >= 3 {
		content |= linux_LANDLOCK_ACCESS_FS_TRUNCATE
	}
	if version >= 6 {
		scopes = linux_LANDLOCK_SCOPE_SIGNAL
	}
	handled := [3]uint64{content | changeNames, 0, scopes}
	rules, errno := seededSystemCall(sys_landlock_create_ruleset,
		uintptr(unsafe.Pointer(&handled)), unsafe.Sizeof(handled), 0, 0)
	if errno != 0 {
		return
	}
	allow := func(fd uintptr, rights uint64) bool {
		rule := [2]uint64{rights, uint64(fd)}
		_, errno := seededSystemCall(sys_landlock_add_rule, rules, linux_LANDLOCK_RULE_PATH_BENEATH,
			uintptr(unsafe.Pointer(&rule)), 0)
		return errno == 0
	}
	allowPath := func(path string, rights uint64) bool {
		buffer := seededScratch().paths[0][:]
		buffer[copy(buffer, path)] = 0
		fd := open(&buffer[0], linux_O_PATH|_O_CLOEXEC, 0)
		allowed := fd >= 0 && allow(uintptr(fd), rights)
		closefd(fd)
		return allowed
	}
	// What the host has opened for writing, such as /dev/stdout, stays writable.
	for fd := range uintptr(maxInherited) {
		if seededFlagsOf(fd)&linux_O_ACCMODE != 0 {
			allow(fd, content)
		}
	}
	for _, device := range &seededWritableDevices {
		allowPath(device, content)
	}
	if allowPath(seededDiskRoot(), handled[0]&^makeDevices) {
		seededSystemCall(sys_prctl, linux_PR_SET_NO_NEW_PRIVS, 1, 0, 0)
		seededSystemCall(sys_landlock_restrict_self, rules, 0, 0, 0)
	}
	closefd(int32(rules))
}
