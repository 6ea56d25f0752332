//go:build amd64 || arm64

package readonly

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"unsafe"
)

// Start starts a command under a seccomp filter that keeps it from changing files and opening sockets. The command must
// have a Stdout and a Stderr.
func Start(command *exec.Cmd) error {
	if command.Stdout == nil || command.Stderr == nil { // Package exec would open os.DevNull under the filter.
		return errors.New("the command has no Stdout or no Stderr")
	}
	started := make(chan error)
	go func() {
		// A process inherits the filter of the thread that starts it. This thread ends with its goroutine.
		runtime.LockOSThread()
		err := restrictThread()
		if err == nil {
			err = command.Start()
		}
		started <- err
	}()
	return <-started
}

func restrictThread() error {
	// PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER
	const setNoNewPrivs, byFilter = 38, 2
	if _, _, errno := syscall.RawSyscall6(syscall.SYS_PRCTL, setNoNewPrivs, 1, 0, 0, 0, 0); errno != 0 {
		return os.NewSyscallError("prctl", errno)
	}
	program := filter()
	header := syscall.SockFprog{Len: uint16(len(program)), Filter: &program[0]}
	_, _, errno := syscall.Syscall(syscall.SYS_PRCTL, syscall.PR_SET_SECCOMP, byFilter,
		uintptr(unsafe.Pointer(&header)))
	if errno != 0 {
		return os.NewSyscallError("seccomp", errno)
	}
	return nil
}

// changingCalls returns the system calls that are forbidden whatever their arguments: they open a socket, or change a
// file by its name.
func changingCalls() []uint32 {
	const fchmodat2, setxattrat, removexattrat = 452, 463, 466
	calls := []uint32{
		syscall.SYS_SOCKET, syscall.SYS_MKDIRAT, syscall.SYS_MKNODAT, syscall.SYS_UNLINKAT, syscall.SYS_RENAMEAT,
		syscall.SYS_LINKAT, syscall.SYS_SYMLINKAT, syscall.SYS_TRUNCATE, syscall.SYS_FCHMOD, syscall.SYS_FCHMODAT,
		fchmodat2, syscall.SYS_FCHOWN, syscall.SYS_FCHOWNAT, syscall.SYS_UTIMENSAT, syscall.SYS_SETXATTR,
		syscall.SYS_LSETXATTR, syscall.SYS_FSETXATTR, setxattrat, syscall.SYS_REMOVEXATTR, syscall.SYS_LREMOVEXATTR,
		syscall.SYS_FREMOVEXATTR, removexattrat, syscall.SYS_MOUNT, syscall.SYS_UMOUNT2, syscall.SYS_FLOCK,
	}
	if runtime.GOARCH == "arm64" {
		const renameat2 = 276
		return append(calls, renameat2)
	}
	const (
		rename, mkdir, rmdir, creat, link, unlink, symlink = 82, 83, 84, 85, 86, 87, 88
		chmod, chown, lchown, utime, mknod                 = 90, 92, 94, 132, 133
		utimes, futimesat, renameat2                       = 235, 261, 316
	)
	return append(calls, rename, mkdir, rmdir, creat, link, unlink, symlink, chmod, chown, lchown, utime, mknod, utimes,
		futimesat, renameat2)
}

// filter returns the BPF program of the filter. Its actions are SECCOMP_RET_TRAP (0x30000), which raises SIGSYS,
// SECCOMP_RET_ERRNO (0x50000) and SECCOMP_RET_ALLOW (0x7fff0000).
func filter() []syscall.SockFilter {
	const (
		load, finish = syscall.BPF_LD | syscall.BPF_W | syscall.BPF_ABS, syscall.BPF_RET | syscall.BPF_K
		ifEqual      = syscall.BPF_JMP | syscall.BPF_JEQ | syscall.BPF_K
		ifSet        = syscall.BPF_JMP | syscall.BPF_JSET | syscall.BPF_K
		argumentsAt  = 16 // in struct seccomp_data, with 8 bytes each
		writes       = syscall.O_WRONLY | syscall.O_RDWR | syscall.O_CREAT | syscall.O_TRUNC

		open, pidfdSendSignal, ioUringSetup, openat2 = 2, 424, 425, 437
	)
	trap, allow := syscall.SockFilter{Code: finish, K: 0x30000}, syscall.SockFilter{Code: finish, K: 0x7fff0000}
	program := []syscall.SockFilter{{Code: load}}
	always := func(action syscall.SockFilter, calls ...uint32) {
		for _, call := range calls {
			program = append(program, syscall.SockFilter{Code: ifEqual, K: call, Jf: 1}, action)
		}
	}
	ifWrites := func(call, argument uint32) {
		program = append(program, []syscall.SockFilter{
			{Code: ifEqual, K: call, Jf: 4}, {Code: load, K: argumentsAt + 8*argument},
			{Code: ifSet, K: writes, Jf: 1}, trap, allow,
		}...)
	}
	always(trap, changingCalls()...)
	// These calls fail with ENOSYS. Package os tries pidfdSendSignal on the starting thread, so that call must not
	// trap. A filter cannot read the operations of io_uring or the flags of openat2; after ENOSYS, programs fall back
	// to other calls.
	always(syscall.SockFilter{Code: finish, K: 0x50000 | uint32(syscall.ENOSYS)},
		syscall.SYS_KILL, pidfdSendSignal, ioUringSetup, openat2)
	ifWrites(syscall.SYS_OPENAT, 2)
	if runtime.GOARCH == "amd64" {
		ifWrites(open, 1)
	}
	return append(program, allow)
}
