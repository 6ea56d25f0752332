// Added to package runtime by windtunnel: the parts of the seeded scheduler that Linux and macOS share.

package runtime

import (
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

// seededTakeVariable returns the value of an environment variable; name has the form "NAME=". A zero byte follows the
// value in memory. The variable is then hidden, because child processes are not part of the run.
func seededTakeVariable(name string) string {
	for i := argc + 1; argv_index(argv, i) != nil; i++ {
		variable := argv_index(argv, i)
		if value, ok := stringslite.CutPrefix(gostringnocopy(variable), name); ok {
			*variable = '_'
			return value
		}
	}
	return ""
}

// seededExportVariable has nothing to do, because package syscall reads the runtime's variables.
func seededExportVariable(string) {}

// seededMap maps memory that is shared with the process that started this one.
func seededMap(fd int32, size uintptr) unsafe.Pointer {
	const shared = 1
	memory, err := mmap(nil, size, _PROT_READ|_PROT_WRITE, shared, fd, 0)
	closefd(fd)
	if err != 0 {
		throw("windtunnel: the memory that is shared with the test's process cannot be mapped")
	}
	return memory
}

// seededMapNamedRun maps the run's shared memory from the file that shm.RunVariable names, or returns nil without it.
func seededMapNamedRun() *shm.Run {
	const readWrite = 2
	path := seededTakeVariable(shm.RunVariable + "=")
	if path == "" {
		return nil
	}
	return (*shm.Run)(seededMap(open(unsafe.StringData(path), readWrite, 0), unsafe.Sizeof(shm.Run{})))
}

// seededQuit ends the process with a dump that begins with the goroutine of a thread.
func seededQuit(mp *m) { signalM(mp, _SIGQUIT) }

// seededIsForeignPoint reports whether the current operation exists only on Windows, and so is not a scheduling point.
func seededIsForeignPoint() bool { return false }
