// Added to package runtime by windtunnel: the Linux part of the guard that keeps a run from changing the user's files.
// It has the system calls that the guard checks, and the calls with which the guard queries the kernel.

package runtime

import (
	"internal/goarch"
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

const (
	seededHere        = ^uintptr(100 - 1) // AT_FDCWD
	seededAtNoFollow  = 0x100
	seededAtFollow    = 0x400
	seededAtEmptyPath = 0x1000

	seededOpenExclusive = 0x80
	seededOpenDirectory = 0x10000*goarch.IsAmd64 + 0x4000*goarch.IsArm64
	seededOpenNoFollow  = 0x20000*goarch.IsAmd64 + 0x8000*goarch.IsArm64
	seededOpenPath      = 0x200000
	seededOpenUnnamed   = 0x400000 // __O_TMPFILE
)

// seededFileCalls has the number 0 for a call that an architecture lacks. Calls with similar arguments share a name.
var seededFileCalls = [...]struct {
	name         string
	amd64, arm64 uintptr
}{
	{"openat", 257, 56}, {"openat2", 437, 437}, {"truncate", 76, 45}, {"ftruncate", 77, 46}, {"bind", 49, 200},
	{"mkdirat", 258, 34}, {"mknodat", 259, 33}, {"unlinkat", 263, 35}, {"renameat", 264, 38}, {"renameat", 316, 276},
	{"linkat", 265, 37}, {"symlinkat", 266, 36},
	{"fchmod", 91, 52}, {"fchown", 93, 55}, {"fchmodat", 452, 452}, {"fchownat", 260, 54}, {"utimensat", 280, 88},
	{"futimesat", 268, 53}, // This is the fchmodat without flags.
	{"setxattr", 188, 5}, {"lsetxattr", 189, 6}, {"fsetxattr", 190, 7}, {"setxattrat", 463, 463},
	{"removexattr", 197, 14}, {"lremovexattr", 198, 15}, {"fremovexattr", 199, 16}, {"setxattrat", 466, 466},
	{"file_setattr", 469, 469},
	{"mount", 165, 40}, {"open_tree", 428, 428}, {"open_tree", 467, 467}, {"move_mount", 429, 429},
	{"open", 2, 0}, {"rename", 82, 0}, {"mkdir", 83, 0}, {"rmdir", 84, 0}, {"creat", 85, 0}, {"link", 86, 0},
	{"unlink", 87, 0}, {"symlink", 88, 0}, {"chmod", 90, 0}, {"chown", 92, 0}, {"lchown", 94, 0}, {"utimes", 132, 0},
	{"mknod", 133, 0}, {"utimes", 235, 0}, {"futimesat", 261, 0},
}

// seededGuardFileCall is called before each system call of the program. It returns the error with which the call
// fails, or 0 if it may proceed.
//
//go:linkname seededGuardFileCall
//go:nosplit
func seededGuardFileCall(trap, a1, a2, a3, a4, a5 uintptr) (errno uintptr) {
	if !seededGuardsFiles() || trap == 0 {
		return 0
	}
	systemstack(func() {
		for i := range seededFileCalls {
			if c := &seededFileCalls[i]; trap == c.amd64*goarch.IsAmd64+c.arm64*goarch.IsArm64 {
				errno = seededGuardLinuxFunction(c.name, [5]uintptr{a1, a2, a3, a4, a5})
			}
		}
	})
	return errno
}

// seededGuardLinuxFunction extends seededGuardFileFunction to the calls that only Linux has. A bind mount lets files
// change under paths that the guard does not know, so the mount itself counts as a change (seededExposes).
func seededGuardLinuxFunction(function string, a [5]uintptr) (errno uintptr) {
	const remount, bind, move, clone, fromDescriptor, inRoot, readWrite = 0x20, 0x1000, 0x2000, 1, 4, 0x10, 2
	switch { // seededJudge ends the process if the call would change a protected file, which seededAt describes.
	case function == "mount" && a[3]&(bind|move) != 0 && a[3]&remount == 0:
		return seededJudge(seededAt(seededExposes, seededHere, a[0], 0))
	case function == "open_tree" && a[2]&clone != 0:
		return seededJudge(seededAt(seededExposes, a[0], a[1], a[2]))
	case function == "move_mount" && a[4]&fromDescriptor == 0:
		return seededJudge(seededAt(seededExposes, a[0], a[1], 0))
	case function == "openat2" && a[2] >= minLegalPointer:
		how := (*struct{ flags, mode, resolve uintptr })(unsafe.Pointer(a[2]))
		if how.resolve&inRoot != 0 && how.flags&(_O_WRONLY|readWrite|_O_CREAT|_O_TRUNC) != 0 {
			return seededJudge(seededOperand{use: seededExposes, folder: a[0], name: "."})
		}
		return seededGuardOpen(a[0], a[1], how.flags)
	}
	return seededGuardFileFunction(function, a)
}

func seededOpenAt(folder, name, flags uintptr) (fd, errno uintptr) {
	const openat = 257*goarch.IsAmd64 + 56*goarch.IsArm64
	return seededSystemCall(openat, folder, name, flags|seededOpenPath|_O_CLOEXEC, 0)
}

func seededOpenFolder(folder, name uintptr) (fd, errno uintptr) {
	return seededOpenAt(folder, name, seededOpenDirectory)
}

// seededOpenBehindLink opens the file to which a link leads. The text of a link in /proc may not name that file.
func seededOpenBehindLink(folder, name uintptr) (fd uintptr, ok bool) {
	fd, errno := seededOpenAt(folder, name, 0)
	return fd, errno == 0
}

func seededAskLink(folder, name uintptr, text *[shm.MaxPath]byte) (n, errno uintptr) { // It reads a symbolic link.
	const readlinkat = 267*goarch.IsAmd64 + 78*goarch.IsArm64
	return seededSystemCall(readlinkat, folder, name, uintptr(unsafe.Pointer(text)), shm.MaxPath)
}

func seededCheckWritable(path uintptr) (errno uintptr) {
	const faccessat, writable = 269*goarch.IsAmd64 + 48*goarch.IsArm64, 2
	_, errno = seededSystemCall(faccessat, seededHere, path, writable, 0)
	return errno
}

// seededAskPath returns the path of a descriptor, or "" if it is not open, or its file is in no folder.
func seededAskPath(buffer *[shm.MaxPath]byte, fd uintptr) (path string, errno uintptr) {
	const getFlags, folder = 1, "/proc/self/fd/"
	if _, errno := fcntl(int32(fd), getFlags, 0); errno == seededEBADF {
		return "", 0
	}
	var digits [20]byte
	n := copy(buffer[:], folder)
	n += copy(buffer[n:], itoa(digits[:], uint64(uint32(fd))))
	size, errno := seededAskLink(seededHere, seededArgument(unsafe.String(&buffer[0], n)), buffer)
	if errno != 0 {
		return "", errno
	}
	path = unsafe.String(&buffer[0], size)
	if buffer[0] != '/' || stringslite.HasPrefix(path, "/memfd:") {
		return "", 0
	}
	return path, 0
}
