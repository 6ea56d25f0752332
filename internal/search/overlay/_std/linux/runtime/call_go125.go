// Added to package runtime by windtunnel: real system calls, for Go before 1.26, which moved the package of Syscall6.

//go:build !go1.26

package runtime

import (
	"internal/runtime/syscall"
	_ "unsafe"
)

//go:linkname seededKernelCall
//go:nosplit
func seededKernelCall(call *[7]uintptr) (r1, r2, errno uintptr) {
	return syscall.Syscall6(call[0], call[1], call[2], call[3], call[4], call[5], call[6])
}
