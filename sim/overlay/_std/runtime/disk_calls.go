// Added to package runtime by windtunnel: the system calls on files, and what their arguments are.

package runtime

import "internal/goarch"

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

	diskIOUring    = 425
	diskOpenat2    = 437
	diskFaccessat2 = 439
	diskFchmodat2  = 452
)

const seededHere = ^uintptr(99) // AT_FDCWD: paths begin at the working folder

// seededDiskModernise replaces system calls that only amd64 has by those that both architectures have.
func seededDiskModernise(call *[7]uintptr) {
	if goarch.IsAmd64 == 0 {
		return
	}
	const noFollow, folder, creates = 0x100, 0x200, 0o1101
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
	}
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
		return 1<<1 | 1<<3
	}
	if trap >= diskSetxattr && trap < diskSetxattr+12 && (trap-diskSetxattr)%3 != 2 {
		return 1 << 1
	}
	return 0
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
	const creates, truncates, unnamed = 0o100, 0o1000, 0o20000000
	switch call[0] {
	case diskOpenat:
		return call[3]&(creates|truncates|unnamed) != 0
	case diskMkdirat, diskMknodat, diskUnlinkat, diskRenameat, diskRenameat2, diskLinkat, diskSymlinkat, diskTruncate,
		diskFtruncate, diskFchmod, diskFchmodat, diskFchmodat2, diskUtimensat, diskFchownat:
		return true
	}
	return seededDiskTarget(call) != 0
}
