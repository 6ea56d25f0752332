// Added to package runtime by windtunnel: system calls. Their package has moved in Go 1.26.

//go:build go1.26

package runtime

import "internal/runtime/syscall/linux"

func seededSystemCall(number, a, b, c, d uintptr) (result, errno uintptr) {
	result, _, errno = linux.Syscall6(number, a, b, c, d, 0, 0)
	return result, errno
}
