// Added to package runtime by windtunnel: Linux on arm64 has no syscall user dispatch, so C code sees the real files.

package runtime

import "unsafe"

//go:nosplit
func seededPrepareC(*m) {}

//go:nosplit
func seededCatchCall(uint32, *siginfo, unsafe.Pointer) bool { return false }
