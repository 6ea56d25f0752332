// Added to package runtime by windtunnel: the parts of the seeded scheduler that Linux and macOS share.

package runtime

import (
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

// seededTakeVariable returns the value of the variable that begins with "NAME=", which is followed by a zero byte. It
// hides the variable, because processes that this one starts are not part of the run.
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

// seededMapNamedRun maps the file whose path the environment has, or returns nil.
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

// seededIsForeignPoint reports whether an operation is not a scheduling point, because Linux does not have it.
func seededIsForeignPoint() bool { return false }
