// Added to package runtime by windtunnel: the macOS calls of the guard that keeps a run from changing the user's files.

package runtime

import (
	"internal/abi"
	shm "internal/goos"
	"unsafe"
)

const (
	seededHere        = ^uintptr(2 - 1) // AT_FDCWD
	seededAtNoFollow  = 0x20 | 0x800    // AT_SYMLINK_NOFOLLOW and AT_SYMLINK_NOFOLLOW_ANY
	seededAtFollow    = 0x40            // AT_SYMLINK_FOLLOW
	seededAtEmptyPath = 0               // macOS has no AT_EMPTY_PATH

	seededOpenExclusive = 0x800            // O_EXCL
	seededOpenNoFollow  = 0x100 | 0x200000 // O_NOFOLLOW and O_SYMLINK
	seededOpenUnnamed   = 0                // macOS has no O_TMPFILE
)

// seededGuardFileLibc returns the error with which a C call must fail, or 0. It adds macOS options to the shared check.
func seededGuardFileLibc(function string, args []uintptr) (errno uintptr) {
	const noFollow = 1 // XATTR_NOFOLLOW and FSOPT_NOFOLLOW
	var a [6]uintptr
	copy(a[:], args)
	if function == "setxattr" && a[5]&noFollow != 0 || function == "removexattr" && a[2]&noFollow != 0 ||
		function == "setattrlist" && a[4]&noFollow != 0 {
		function = "lsetxattr"
	}
	return seededGuardFileFunction(function, [5]uintptr(a[:5]))
}

//go:cgo_import_dynamic libc_openat openat "/usr/lib/libSystem.B.dylib"
//go:cgo_import_dynamic libc_readlinkat readlinkat "/usr/lib/libSystem.B.dylib"
//go:cgo_import_dynamic libc_access access "/usr/lib/libSystem.B.dylib"

func seededOpenat_trampoline()
func seededReadlinkat_trampoline()
func seededFcntl_trampoline()
func seededAccess_trampoline()
func seededLibc_trampoline()

// seededLibcCall has the layout that seededLibc_trampoline expects.
type seededLibcCall struct {
	function, a, b, c, d uintptr
	result, errno        int32
}

// seededLibc calls a function of the C library on the system stack.
func seededLibc(function, a, b, c, d uintptr) (result, errno uintptr) {
	call := seededLibcCall{function: function, a: a, b: b, c: c, d: d}
	libcCall(unsafe.Pointer(abi.FuncPCABI0(seededLibc_trampoline)), noescape(unsafe.Pointer(&call)))
	if call.result < 0 {
		return 0, uintptr(call.errno)
	}
	return uintptr(call.result), 0
}

func seededOpenFolder(folder, name uintptr) (fd, errno uintptr) {
	const directory, closeOnExec, searchOnly = 0x100000, 0x1000000, 0x40000000
	const flags = directory | closeOnExec | _O_NONBLOCK
	openat := abi.FuncPCABI0(seededOpenat_trampoline)
	if fd, errno = seededLibc(openat, folder, name, flags, 0); errno == seededEACCES { // The folder may be unreadable.
		return seededLibc(openat, folder, name, flags|searchOnly, 0)
	}
	return fd, errno
}

// seededOpenBehindLink opens nothing. Only Linux has links, in /proc, whose text does not name their target.
func seededOpenBehindLink(folder, name uintptr) (fd uintptr, ok bool) { return 0, false }

func seededAskLink(folder, name uintptr, text *[shm.MaxPath]byte) (n, errno uintptr) { // reads a symbolic link
	readlinkat := abi.FuncPCABI0(seededReadlinkat_trampoline)
	return seededLibc(readlinkat, folder, name, uintptr(unsafe.Pointer(text)), shm.MaxPath)
}

func seededCheckWritable(path uintptr) (errno uintptr) {
	const writable = 2
	_, errno = seededLibc(abi.FuncPCABI0(seededAccess_trampoline), path, writable, 0, 0)
	return errno
}

// seededAskPath returns the path of a descriptor, or "" if it is not open, or its file is in no folder.
func seededAskPath(buffer *[shm.MaxPath]byte, fd uintptr) (path string, errno uintptr) {
	const getPath, noSpace = 50, 28
	_, errno = seededLibc(abi.FuncPCABI0(seededFcntl_trampoline), fd, getPath, uintptr(unsafe.Pointer(buffer)), 0)
	switch errno {
	case 0:
		return gostringnocopy(&buffer[0]), 0
	case seededEBADF:
		return "", 0
	case noSpace:
		return "", seededENAMETOOLONG
	}
	return "", errno
}
