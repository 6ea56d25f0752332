// Added to package runtime by windtunnel: changes of files that do not pass package os. Packages syscall and unix
// change files in this way, and so does C code that was translated to Go, such as modernc.org/sqlite.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

// seededGuardFileFunction is called on the system stack before a system call, which has the name of its C function.
func seededGuardFileFunction(name string, a [4]uintptr) {
	const here, readWrite = ^uintptr(0), 2
	guard := func(folder, path uintptr, how shm.Change) {
		if seededGuardsCaller() {
			seededGuardPath(seededNameAt(folder, path), how)
		}
	}
	switch name {
	case "open":
		seededGuardFileFunction("openat", [4]uintptr{here, a[0], a[1]})
	case "symlink":
		seededGuardFileFunction("symlinkat", [4]uintptr{a[0], here, a[1]})
	case "openat":
		if a[2]&(_O_WRONLY|readWrite|_O_CREAT|_O_TRUNC) != 0 {
			guard(a[0], a[1], shm.ChangeContent)
		}
	case "creat", "truncate", "chmod", "chown", "utimes", "setxattr", "removexattr":
		guard(here, a[0], shm.ChangeContent)
	case "fchmodat", "fchownat", "utimensat":
		guard(a[0], a[1], shm.ChangeContent)
	case "mkdir", "rmdir", "unlink", "mkfifo", "mknod", "lchown":
		guard(here, a[0], shm.ChangeEntry)
	case "mkdirat", "unlinkat", "mknodat":
		guard(a[0], a[1], shm.ChangeEntry)
	case "rename", "renamex_np", "link":
		seededGuardFileFunction("renameat", [4]uintptr{here, a[0], here, a[1]})
	case "renameat", "renameatx_np", "linkat":
		guard(a[0], a[1], shm.ChangeName)
		guard(a[2], a[3], shm.ChangeEntry)
		if seededGuardsCaller() {
			seededUses(shm.UsesUnlistedFiles)
		}
	case "symlinkat":
		guard(a[1], a[2], shm.ChangeEntry)
		if seededGuardsCaller() {
			seededLinksTo(seededNameAt(a[1], a[2]), seededNameAt(here, a[0]))
		}
	case "chdir":
		if seededGuardsCaller() {
			seededEnters(seededNameAt(here, a[0]))
		}
	}
}

// seededNameAt returns a C string with a path. It ends the process if the path is relative to the descriptor of a
// folder, which the guard does not know.
func seededNameAt(folder, path uintptr) (name string) {
	if path >= minLegalPointer {
		name = gostringnocopy((*byte)(unsafe.Pointer(path)))
	}
	if int32(folder) >= 0 && !shm.IsAbsolute(name, '/') {
		seededRefuse("")
	}
	return name
}
