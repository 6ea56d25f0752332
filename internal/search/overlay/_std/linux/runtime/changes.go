// Added to package runtime by windtunnel: the numbers of the system calls that the guard of files judges.

package runtime

import (
	"internal/goarch"
	_ "unsafe"
)

// seededFileCalls has the number 0 for a call that an architecture lacks.
var seededFileCalls = [...]struct {
	name         string
	amd64, arm64 uintptr
}{
	{"openat", 257, 56}, {"truncate", 76, 45}, {"fchmodat", 268, 53}, {"fchmodat", 452, 452}, {"fchownat", 260, 54},
	{"utimensat", 280, 88}, {"setxattr", 188, 5}, {"removexattr", 197, 14}, {"mkdirat", 258, 34}, {"mknodat", 259, 33},
	{"unlinkat", 263, 35}, {"renameat", 264, 38}, {"renameat", 316, 276}, {"linkat", 265, 37}, {"symlinkat", 266, 36},
	{"chdir", 80, 49},
	{"open", 2, 0}, {"rename", 82, 0}, {"mkdir", 83, 0}, {"rmdir", 84, 0}, {"creat", 85, 0}, {"link", 86, 0},
	{"unlink", 87, 0}, {"symlink", 88, 0}, {"chmod", 90, 0}, {"chown", 92, 0}, {"utimes", 235, 0},
}

// seededGuardFileCall is called before each system call of the program.
//
//go:linkname seededGuardFileCall
//go:nosplit
func seededGuardFileCall(trap, a1, a2, a3, a4 uintptr) {
	if !seededGuardsFiles() || trap == 0 {
		return
	}
	systemstack(func() {
		for i := range seededFileCalls {
			if c := &seededFileCalls[i]; trap == c.amd64*goarch.IsAmd64+c.arm64*goarch.IsArm64 {
				seededGuardFileFunction(c.name, [4]uintptr{a1, a2, a3, a4})
			}
		}
	})
}
