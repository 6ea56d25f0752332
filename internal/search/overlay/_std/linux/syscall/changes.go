// Added to package syscall by windtunnel: the hook of the guard that keeps a run from changing the user's files.

package syscall

import _ "unsafe"

//go:linkname seededGuardFileCall runtime.seededGuardFileCall
//go:nosplit
func seededGuardFileCall(trap, a1, a2, a3, a4, a5 uintptr) (errno uintptr)
