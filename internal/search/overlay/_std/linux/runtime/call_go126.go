// Added to package runtime by windtunnel: raw system calls. The package with Syscall6 has another path from Go 1.26 on.

//go:build go1.26

package runtime

import (
	"internal/runtime/syscall/linux"
	_ "unsafe"
)

//go:linkname seededKernelCall
//go:nosplit
func seededKernelCall(call *[7]uintptr) (r1, r2, errno uintptr) {
	return linux.Syscall6(call[0], call[1], call[2], call[3], call[4], call[5], call[6])
}
