// Added to package runtime by windtunnel: Linux on arm64 has no syscall user dispatch, so C code sees the real files.

package runtime

import "unsafe"

//go:nosplit
func seededPrepareC(*m) {} // on amd64, this prepares a thread for catching the system calls of C code

//go:nosplit
func seededCatchCall(uint32, *siginfo, unsafe.Pointer) bool { return false } // on amd64, this handles a caught call
