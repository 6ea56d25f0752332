// Added to package os by windtunnel: the name of a node, and the processes that a seeded test waits for.

package os

import (
	"internal/poll"
	"internal/syscall/unix"
	"syscall"
	_ "unsafe"
)

//go:linkname seededHostname runtime.seededHostname
func seededHostname() string

// seededAwaitExit waits for the end of a process as for a descriptor that becomes ready. Then the system call that
// follows does not block.
func seededAwaitExit(pid int) {
	if !seededInBubble() || pid <= 0 { // seededInBubble: whether this goroutine runs in the simulation
		return
	}
	handle, err := unix.PidFDOpen(pid, 0)
	if err != nil {
		return
	}
	process := poll.FD{Sysfd: int(handle)}
	defer process.Close()
	if process.Init("file", true) != nil {
		return
	}
	process.RawRead(func(uintptr) bool {
		var ended unix.SiginfoChild
		const now = syscall.WEXITED | syscall.WNOWAIT | syscall.WNOHANG
		err := unix.Waitid(unix.P_PID, pid, &ended, now, nil)
		return ended.Pid != 0 || err != nil && err != syscall.EINTR
	})
}
