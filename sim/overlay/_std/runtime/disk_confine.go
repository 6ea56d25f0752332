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
func seededDiskRefuses(call *[7]uintptr) (errno uintptr) {
	const clone, cloneRange, passesData, punchesOrZeroes = 0x40049409, 0x4020940d, 1 << 30, 0x13
	switch trap := call[0]; trap {
	case diskIOUring, diskOpenat2, diskSetxattrat, diskRemovexattrat, diskSetFileAttr: // programs fall back
		return errNoSystemCall
	case diskMount, diskUnmount, diskPivotRoot, diskChroot, diskSwapOn, diskSwapOff, diskAccount, diskQuota,
		diskOpenByHandle, diskOpenTree, diskMoveMount, diskOpenFileSystem, diskPickFileSystem, diskSetMount,
		diskReboot, diskSetHostname, diskSetDomainname, diskSetTime, diskSetClock:
		return errNotPermitted
	case diskAdjustTime, diskAdjustClock:
		settings := call[1]
		if trap == diskAdjustClock {
			settings = call[2]
		}
		if settings != 0 && *(*uint32)(unsafe.Pointer(settings)) != 0 { // without modes, it only reads
			return errNotPermitted
		}
	case diskMknodat:
		if kind := call[3] & typeMask; kind == typeCharacters || kind == typeBlocks {
			return errNotPermitted
		}
	case diskFallocate:
		if call[2]&^punchesOrZeroes != 0 {
			return errNotSupported
		}
	case diskIoctl:
		if call[2] == clone || call[2] == cloneRange {
			return errNotSupported
		}
		if call[2]&passesData != 0 {
			return seededDiskCheckDescriptor(call[1])
		}
	case diskFchmod, diskFchown, diskSetxattr + 2, diskRemovexattr + 2: // these need no descriptor for writing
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
	return errReadOnly
}

// The system calls and access rights of Landlock; see landlock(7).
const (
	landlockCreate, landlockAdd, landlockRestrict = 444, 445, 446

	landlockWrite    = 1 << 1
	landlockNames    = 1<<14 - 1<<4 // removing, making and moving files of all types
	landlockDevices  = 1<<6 | 1<<11 // making them
	landlockTruncate = 1 << 14      // from version 3
	landlockSignals  = 1 << 1       // a scope, from version 6
)

// seededDiskLandlock has the kernel confine this thread, and all threads and processes that descend from it. It does
// nothing before Linux 5.19, whose Landlock is the first that lets a file move to another folder.
func seededDiskLandlock() {
	const askVersion, pathOnly, noNewPrivileges, maxInherited = 1, 0o10000000, 38, 64
	version, errno := seededSystemCall(landlockCreate, 0, 0, askVersion, 0)
	if errno != 0 || version < 2 {
		return
	}
	content, scopes := uint64(landlockWrite), uint64(0)
	if version >= 3 {
		content |= landlockTruncate
	}
	if version >= 6 {
		scopes = landlockSignals
	}
	handled := [3]uint64{content | landlockNames, 0, scopes}
	rules, errno := seededSystemCall(landlockCreate, uintptr(unsafe.Pointer(&handled)), unsafe.Sizeof(handled), 0, 0)
	if errno != 0 {
		return
	}
	allow := func(fd uintptr, rights uint64) bool {
		const beneath = 1
		rule := [2]uint64{rights, uint64(fd)}
		_, errno := seededSystemCall(landlockAdd, rules, beneath, uintptr(unsafe.Pointer(&rule)), 0)
		return errno == 0
	}
	allowPath := func(path string, rights uint64) bool {
		buffer := seededDisk.paths[0][:]
		buffer[copy(buffer, path)] = 0
		fd := open(&buffer[0], pathOnly|_O_CLOEXEC, 0)
		allowed := fd >= 0 && allow(uintptr(fd), rights)
		closefd(fd)
		return allowed
	}
	for fd := range uintptr(maxInherited) { // what the host has opened for writing, such as /dev/stdout
		if seededFlagsOf(fd)&openAccess != 0 {
			allow(fd, content)
		}
	}
	for _, device := range &seededWritableDevices {
		allowPath(device, content)
	}
	if allowPath(seededDiskRoot(), handled[0]&^landlockDevices) {
		seededSystemCall(diskPrctl, noNewPrivileges, 1, 0, 0)
		seededSystemCall(landlockRestrict, rules, 0, 0, 0)
	}
	closefd(int32(rules))
}
