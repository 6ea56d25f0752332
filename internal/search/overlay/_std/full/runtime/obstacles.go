// Added to package runtime by windtunnel: the obstacles that keep runs from sharing one initialization. See server.go.

package runtime

import (
	"internal/goarch"
	shm "internal/goos"
	_ "unsafe"
)

// seededShareStart ends the initialization (the "start"). In a run server, which resumes here, it returns once per run.
func seededShareStart() {
	run := seeded.run
	switch {
	case goarch.IsAmd64 == 0 || physPageSize != seededRewindPage || asanenabled || msanenabled:
		run.Start.Obstacle = shm.ObstacleSystem
	case run.LongWrites != 0: // The start has made a TCP write that may be delivered in parts.
		seededObstruct(shm.ObstacleSplit)
	case run.Blocked != 0: // A system call of the start was so slow that other goroutines ran meanwhile.
		seededObstruct(shm.ObstacleThread)
	}
	run.Start.Own = run.Start.Obstacle // This obstacle comes from the start itself, not from a test.
	if goarch.IsAmd64 == 1 && run.Server.Enabled != 0 {
		mcall(seededServeRuns)
	}
}

//go:nosplit
func seededObstruct(obstacle shm.Obstacle) { // Only the first obstacle of a run is recorded.
	if seeded.bubble != nil && seeded.run.Start.Obstacle == shm.NoObstacle {
		seeded.run.Start.Obstacle = obstacle
	}
}

//go:nosplit
func seededNoteC() { // It is called before each call of C code.
	seededObstruct(shm.ObstacleC)
	if seededGuardsFiles() {
		systemstack(seededRefuseC)
	}
}

// seededRefuseC ends a process that calls C code, because the guard against writes to the user's files cannot see what
// that code does. The C code of the standard library is allowed, because it changes no files.
func seededRefuseC() {
	if caller := seededCallerOutside("runtime."); caller != "" && !seededHasPrefix(caller, "net.", "os/user.") {
		seededRefuse("")
	}
}

//go:nosplit
func seededNoteThread() { seededObstruct(shm.ObstacleThread) } // The program needs a thread of its own.

// seededNoteCall is called before each system call of the program. Before its first test, a run server may only make
// calls that leave nothing behind, or whose effect a fork copies. The numbers are for amd64.
//
//go:linkname seededNoteCall
//go:nosplit
func seededNoteCall(trap, a1, a2, a3, a4 uintptr) {
	if goarch.IsAmd64 == 0 || seeded.bubble == nil {
		return
	}
	const readWrite, mapShared, getFlags, getTerminal, getWindow = 2, 1, 3, 0x5401, 0x5413
	harmless := false
	switch trap {
	case 0, 3, 8, 17, 217, // read, close, lseek, pread64, getdents64
		4, 5, 6, 137, 138, 262, 332, // stat, fstat, lstat, statfs, fstatfs, newfstatat, statx
		21, 79, 80, 89, 267, 269, 439, // access, getcwd, chdir, readlink, readlinkat, faccessat, faccessat2
		63, 97, 99, 115, 160, 204, 302, // uname, getrlimit, sysinfo, getgroups, setrlimit, sched_getaffinity, prlimit64
		41, 51, 54, 55: // socket, getsockname, setsockopt, getsockopt
		harmless = true
	case 1: // write
		harmless = a1 == 1 || a1 == 2
	case 16: // ioctl
		harmless = a2 == getTerminal || a2 == getWindow
	case 72: // fcntl
		harmless = a1 > 2 || a2 <= getFlags
	case 257: // openat
		harmless = a3&(_O_WRONLY|readWrite|_O_CREAT|_O_TRUNC) == 0
	case 9: // mmap
		harmless, seededServer.remapped = a4&mapShared == 0, true
	case 10, 11: // mprotect, munmap
		harmless, seededServer.remapped = true, true
	case 25, 28, 30, 149, 151, 157, // mremap, madvise, shmat, mlock, mlockall, prctl
		206, 323, 325, 329, 425: // io_setup, userfaultfd, mlock2, pkey_mprotect, io_uring_setup
		seededServer.remapped = true
	case 56, 57, 58, 59, 322, 435: // clone, fork, vfork, execve, execveat, clone3
		seededObstruct(shm.ObstacleProcess)
	}
	if !harmless && !seeded.startEnded {
		seededObstruct(shm.ObstacleEffect) // The start changes something outside of its memory.
	}
}
