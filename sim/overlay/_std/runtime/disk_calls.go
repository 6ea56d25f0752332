// Added to package runtime by windtunnel: the system calls on files, and what their arguments are.

package runtime

import (
	"internal/goarch"
	"unsafe"
)

// The numbers of system calls on files.
const (
	diskRead      = 0*goarch.IsAmd64 + 63*goarch.IsArm64
	diskWrite     = 1*goarch.IsAmd64 + 64*goarch.IsArm64
	diskFstat     = 5*goarch.IsAmd64 + 80*goarch.IsArm64
	diskLseek     = 8*goarch.IsAmd64 + 62*goarch.IsArm64
	diskMmap      = 9*goarch.IsAmd64 + 222*goarch.IsArm64
	diskMprotect  = 10*goarch.IsAmd64 + 226*goarch.IsArm64
	diskMunmap    = 11*goarch.IsAmd64 + 215*goarch.IsArm64
	diskIoctl     = 16*goarch.IsAmd64 + 29*goarch.IsArm64
	diskPread     = 17*goarch.IsAmd64 + 67*goarch.IsArm64
	diskPwrite    = 18*goarch.IsAmd64 + 68*goarch.IsArm64
	diskReadv     = 19*goarch.IsAmd64 + 65*goarch.IsArm64
	diskWritev    = 20*goarch.IsAmd64 + 66*goarch.IsArm64
	diskMsync     = 26*goarch.IsAmd64 + 227*goarch.IsArm64
	diskSendfile  = 40*goarch.IsAmd64 + 71*goarch.IsArm64
	diskFcntl     = 72*goarch.IsAmd64 + 25*goarch.IsArm64
	diskFsync     = 74*goarch.IsAmd64 + 82*goarch.IsArm64
	diskFdatasync = 75*goarch.IsAmd64 + 83*goarch.IsArm64
	diskTruncate  = 76*goarch.IsAmd64 + 45*goarch.IsArm64
	diskFtruncate = 77*goarch.IsAmd64 + 46*goarch.IsArm64
	diskGetcwd    = 79*goarch.IsAmd64 + 17*goarch.IsArm64
	diskChdir     = 80*goarch.IsAmd64 + 49*goarch.IsArm64
	diskFchmod    = 91*goarch.IsAmd64 + 52*goarch.IsArm64
	diskStatfs    = 137*goarch.IsAmd64 + 43*goarch.IsArm64
	diskFstatfs   = 138*goarch.IsAmd64 + 44*goarch.IsArm64
	diskSync      = 162*goarch.IsAmd64 + 81*goarch.IsArm64
	diskSetxattr  = 188*goarch.IsAmd64 + 5*goarch.IsArm64 // the first of twelve calls; each third takes a descriptor
	diskGetdents  = 217*goarch.IsAmd64 + 61*goarch.IsArm64
	diskWatch     = 254*goarch.IsAmd64 + 27*goarch.IsArm64
	diskOpenat    = 257*goarch.IsAmd64 + 56*goarch.IsArm64
	diskMkdirat   = 258*goarch.IsAmd64 + 34*goarch.IsArm64
	diskMknodat   = 259*goarch.IsAmd64 + 33*goarch.IsArm64
	diskFchownat  = 260*goarch.IsAmd64 + 54*goarch.IsArm64
	diskFstatat   = 262*goarch.IsAmd64 + 79*goarch.IsArm64
	diskUnlinkat  = 263*goarch.IsAmd64 + 35*goarch.IsArm64
	diskRenameat  = 264*goarch.IsAmd64 + 38*goarch.IsArm64
	diskLinkat    = 265*goarch.IsAmd64 + 37*goarch.IsArm64
	diskSymlinkat = 266*goarch.IsAmd64 + 36*goarch.IsArm64
	diskReadlink  = 267*goarch.IsAmd64 + 78*goarch.IsArm64
	diskFchmodat  = 268*goarch.IsAmd64 + 53*goarch.IsArm64
	diskFaccessat = 269*goarch.IsAmd64 + 48*goarch.IsArm64
	diskSplice    = 275*goarch.IsAmd64 + 76*goarch.IsArm64
	diskUtimensat = 280*goarch.IsAmd64 + 88*goarch.IsArm64
	diskFallocate = 285*goarch.IsAmd64 + 47*goarch.IsArm64
	diskPreadv    = 295*goarch.IsAmd64 + 69*goarch.IsArm64
	diskPwritev   = 296*goarch.IsAmd64 + 70*goarch.IsArm64
	diskSyncfs    = 306*goarch.IsAmd64 + 267*goarch.IsArm64
	diskRenameat2 = 316*goarch.IsAmd64 + 276*goarch.IsArm64
	diskCopyRange = 326*goarch.IsAmd64 + 285*goarch.IsArm64
	diskPreadv2   = 327*goarch.IsAmd64 + 286*goarch.IsArm64
	diskPwritev2  = 328*goarch.IsAmd64 + 287*goarch.IsArm64
	diskStatx     = 332*goarch.IsAmd64 + 291*goarch.IsArm64
	diskMremap    = 25*goarch.IsAmd64 + 216*goarch.IsArm64
	diskFchown    = 93*goarch.IsAmd64 + 55*goarch.IsArm64
	diskGetpid    = 39*goarch.IsAmd64 + 172*goarch.IsArm64
	diskPrctl     = 157*goarch.IsAmd64 + 167*goarch.IsArm64

	diskRemovexattr   = diskSetxattr + 9
	diskIOUring       = 425
	diskOpenat2       = 437
	diskFaccessat2    = 439
	diskFchmodat2     = 452
	diskSetxattrat    = 463
	diskRemovexattrat = 466
	diskSetFileAttr   = 469
)

// The numbers of system calls that change the whole machine.
const (
	diskMount         = 165*goarch.IsAmd64 + 40*goarch.IsArm64
	diskUnmount       = 166*goarch.IsAmd64 + 39*goarch.IsArm64
	diskPivotRoot     = 155*goarch.IsAmd64 + 41*goarch.IsArm64
	diskChroot        = 161*goarch.IsAmd64 + 51*goarch.IsArm64
	diskSwapOn        = 167*goarch.IsAmd64 + 224*goarch.IsArm64
	diskSwapOff       = 168*goarch.IsAmd64 + 225*goarch.IsArm64
	diskAccount       = 163*goarch.IsAmd64 + 89*goarch.IsArm64
	diskQuota         = 179*goarch.IsAmd64 + 60*goarch.IsArm64
	diskOpenByHandle  = 304*goarch.IsAmd64 + 265*goarch.IsArm64
	diskReboot        = 169*goarch.IsAmd64 + 142*goarch.IsArm64
	diskSetHostname   = 170*goarch.IsAmd64 + 161*goarch.IsArm64
	diskSetDomainname = 171*goarch.IsAmd64 + 162*goarch.IsArm64
	diskSetTime       = 164*goarch.IsAmd64 + 170*goarch.IsArm64
	diskSetClock      = 227*goarch.IsAmd64 + 112*goarch.IsArm64
	diskAdjustTime    = 159*goarch.IsAmd64 + 171*goarch.IsArm64
	diskAdjustClock   = 305*goarch.IsAmd64 + 266*goarch.IsArm64

	diskOpenTree       = 428
	diskMoveMount      = 429
	diskOpenFileSystem = 430
	diskPickFileSystem = 433
	diskSetMount       = 442
)

// Their errors.
const (
	errNotPermitted  = 1
	errNoEntry       = 2
	errInputOutput   = 5
	errBadDescriptor = 9
	errBusy          = 16
	errNoFolder      = 20
	errInvalid       = 22
	errNoSpace       = 28
	errReadOnly      = 30
	errNameTooLong   = 36
	errNoSystemCall  = 38
	errNotEmpty      = 39
	errLoop          = 40
	errNotSupported  = 95
)

// The flags of open.
const (
	openAccess    = 3 // 0: only for reading
	openCreate    = 0o100
	openExclusive = 0o200
	openTruncate  = 0o1000
	openAppend    = 0o2000
	openSyncData  = 0o10000
	openSyncAll   = 0o4000000
	openNoFollow  = 0o400000*goarch.IsAmd64 + 0o100000*goarch.IsArm64
	openUnnamed   = 0o20000000
)

// The type of a file in its mode.
const (
	typeMask       = 0o170000
	typeCharacters = 0o020000
	typeFolder     = 0o040000
	typeBlocks     = 0o060000
	typeFile       = 0o100000
	typeLink       = 0o120000
)

const (
	seededHereNumber = -100 // AT_FDCWD: paths begin at the working folder
	seededHere       = ^uintptr(-seededHereNumber - 1)
	seededNoFollow   = 0x100 // AT_SYMLINK_NOFOLLOW
	seededFolderOnly = 0x200 // AT_REMOVEDIR
)

// seededDiskModernise replaces system calls that only amd64 has by those that both architectures have.
func seededDiskModernise(call *[7]uintptr) {
	if goarch.IsAmd64 == 0 {
		return
	}
	const noFollow, folder, creates = seededNoFollow, seededFolderOnly, openCreate | openTruncate | _O_WRONLY
	a, b, c := call[1], call[2], call[3]
	switch call[0] {
	case 2: // open
		*call = [7]uintptr{diskOpenat, seededHere, a, b, c}
	case 4: // stat
		*call = [7]uintptr{diskFstatat, seededHere, a, b}
	case 6: // lstat
		*call = [7]uintptr{diskFstatat, seededHere, a, b, noFollow}
	case 21: // access
		*call = [7]uintptr{diskFaccessat, seededHere, a, b}
	case 82: // rename
		*call = [7]uintptr{diskRenameat, seededHere, a, seededHere, b}
	case 83: // mkdir
		*call = [7]uintptr{diskMkdirat, seededHere, a, b}
	case 84: // rmdir
		*call = [7]uintptr{diskUnlinkat, seededHere, a, folder}
	case 85: // creat
		*call = [7]uintptr{diskOpenat, seededHere, a, creates, b}
	case 86: // link
		*call = [7]uintptr{diskLinkat, seededHere, a, seededHere, b}
	case 87: // unlink
		*call = [7]uintptr{diskUnlinkat, seededHere, a}
	case 88: // symlink
		*call = [7]uintptr{diskSymlinkat, a, seededHere, b}
	case 89: // readlink
		*call = [7]uintptr{diskReadlink, seededHere, a, b, c}
	case 90: // chmod
		*call = [7]uintptr{diskFchmodat, seededHere, a, b}
	case 92: // chown
		*call = [7]uintptr{diskFchownat, seededHere, a, b, c}
	case 94: // lchown
		*call = [7]uintptr{diskFchownat, seededHere, a, b, c, noFollow}
	case 133: // mknod
		*call = [7]uintptr{diskMknodat, seededHere, a, b, c}
	case 132: // utime
		*call = [7]uintptr{diskUtimensat, seededHere, a, seededDiskNanoseconds(b, false)}
	case 235: // utimes
		*call = [7]uintptr{diskUtimensat, seededHere, a, seededDiskNanoseconds(b, true)}
	case 261: // futimesat
		*call = [7]uintptr{diskUtimensat, a, b, seededDiskNanoseconds(c, true)}
	}
}

// seededDiskNanoseconds converts two times in seconds, each perhaps followed by microseconds, to those of utimensat.
func seededDiskNanoseconds(times uintptr, micro bool) uintptr {
	switch {
	case times == 0:
		return 0
	case micro:
		t := (*[4]int64)(unsafe.Pointer(times))
		seededDisk.times = [4]int64{t[0], t[1] * 1e3, t[2], t[3] * 1e3}
	default:
		t := (*[2]int64)(unsafe.Pointer(times))
		seededDisk.times = [4]int64{t[0], 0, t[1], 0}
	}
	return uintptr(unsafe.Pointer(&seededDisk.times))
}

// seededDiskPaths says which arguments of a system call are paths: a bit each.
func seededDiskPaths(trap uintptr) int {
	switch trap {
	case diskTruncate, diskChdir, diskStatfs:
		return 1 << 1
	case diskOpenat, diskMkdirat, diskMknodat, diskFchownat, diskFstatat, diskUnlinkat, diskReadlink, diskFchmodat,
		diskFaccessat, diskUtimensat, diskStatx, diskFaccessat2, diskFchmodat2, diskWatch:
		return 1 << 2
	case diskRenameat, diskRenameat2, diskLinkat:
		return 1<<2 | 1<<4
	case diskSymlinkat:
		return 1 << 3
	}
	if trap >= diskSetxattr && trap < diskSetxattr+12 && (trap-diskSetxattr)%3 != 2 {
		return 1 << 1
	}
	return 0
}

// seededLast says what a system call does if the last name of a path is a symbolic link.
type seededLast int

const (
	seededFollow      seededLast = iota
	seededFollowSlash            // it follows the link only if a slash comes after it
	seededFollowName             // it follows the link only if no slash comes after it
	seededKeep                   // it makes, renames or removes the name itself
)

// seededDiskLast returns that for the path in an argument.
func seededDiskLast(call *[7]uintptr, argument int) seededLast {
	const linkFollows, watchNoFollow = 0x400, 0x2000000
	follows := true
	switch call[0] {
	case diskMkdirat, diskMknodat, diskUnlinkat, diskRenameat, diskRenameat2, diskSymlinkat:
		return seededKeep
	case diskLinkat:
		if argument == 4 {
			return seededKeep
		}
		follows = call[5]&linkFollows != 0
	case diskOpenat:
		follows = call[3]&openNoFollow == 0
		switch {
		case call[3]&openCreate == 0:
		case follows && call[3]&openExclusive == 0:
			return seededFollowName
		default:
			return seededKeep
		}
	case diskStatx:
		follows = call[3]&seededNoFollow == 0
	case diskFstatat, diskUtimensat, diskFaccessat2, diskFchmodat2:
		follows = call[4]&seededNoFollow == 0
	case diskFchownat:
		follows = call[5]&seededNoFollow == 0
	case diskWatch:
		follows = call[3]&watchNoFollow == 0
	case diskReadlink, diskSetxattr + 1, diskSetxattr + 4, diskSetxattr + 7, diskRemovexattr + 1:
		follows = false
	}
	if follows {
		return seededFollow
	}
	return seededFollowSlash
}

func seededDiskIsSync(trap uintptr) bool {
	return trap == diskFsync || trap == diskFdatasync || trap == diskMsync || trap == diskSync || trap == diskSyncfs
}

// seededDiskReads reports whether a system call reads from a descriptor.
func seededDiskReads(trap uintptr) bool {
	switch trap {
	case diskRead, diskPread, diskReadv, diskPreadv, diskPreadv2:
		return true
	}
	return false
}

// seededDiskTarget returns the descriptor to which a system call writes, or 0.
func seededDiskTarget(call *[7]uintptr) uintptr {
	switch call[0] {
	case diskWrite, diskPwrite, diskWritev, diskPwritev, diskPwritev2, diskSendfile, diskFallocate:
		return call[1]
	case diskSplice, diskCopyRange:
		return call[3]
	}
	return 0
}

// seededDiskChanges reports whether a system call changes files, or prints something.
func seededDiskChanges(call *[7]uintptr) bool {
	switch call[0] {
	case diskOpenat:
		return call[3]&(openCreate|openTruncate|openUnnamed) != 0
	case diskMkdirat, diskMknodat, diskUnlinkat, diskRenameat, diskRenameat2, diskLinkat, diskSymlinkat, diskTruncate,
		diskFtruncate, diskFchmod, diskFchmodat, diskFchmodat2, diskUtimensat, diskFchownat,
		diskSetxattr, diskSetxattr + 1, diskSetxattr + 2, diskRemovexattr, diskRemovexattr + 1, diskRemovexattr + 2:
		return true
	}
	return seededDiskTarget(call) != 0
}

// seededDiskModifies reports whether a system call changes files, or opens one so that it can be changed.
func seededDiskModifies(call *[7]uintptr) bool {
	return seededDiskChanges(call) || call[0] == diskOpenat && call[3]&openAccess != 0
}

// seededFlagsOf returns the flags with which a descriptor is open, and 0 if it is not.
func seededFlagsOf(fd uintptr) uintptr {
	const getFlags = 3
	flags, errno := seededSystemCall(diskFcntl, fd, getFlags, 0, 0)
	if errno != 0 {
		return 0
	}
	return flags
}

// seededPositionOf returns the offset at which a descriptor reads and writes.
func seededPositionOf(fd uintptr) uintptr {
	const current = 1
	at, _ := seededSystemCall(diskLseek, fd, 0, current, 0)
	return at
}
