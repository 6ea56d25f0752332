package firewall

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"syscall"
	"unsafe"
)

// abi has the audit architecture and the system call numbers of this architecture. It is zero if the architecture is
// not supported.
var abi = map[string]struct{ arch, seccomp, statx, bind, listen, connect, sendto, sendmsg, sendmmsg uint32 }{
	"amd64": {0xc000003e, 317, 332, 49, 50, 42, 44, 46, 307},
	"arm64": {0xc00000b7, 277, 291, 200, 201, 203, 206, 211, 269},
}[runtime.GOARCH]

// These constants of <linux/seccomp.h> and <linux/prctl.h> are missing from package syscall.
const (
	seccompSetModeFilter = 1

	seccompFilterFlagSpecAllow        = 1 << 2
	seccompFilterFlagNewListener      = 1 << 3
	seccompFilterFlagWaitKillableRecv = 1 << 5

	seccompRetAllow     = 0x7fff0000
	seccompRetUserNotif = 0x7fc00000
	seccompRetErrno     = 0x00050000

	seccompIoctlNotifRecv     = 0xc0502100
	seccompIoctlNotifSend     = 0xc0182101
	seccompIoctlNotifIDValid  = 0x40082102
	seccompIoctlNotifAddFD    = 0x40182103
	seccompIoctlNotifSetFlags = 0x40082104

	seccompUserNotifFlagContinue = 1
	seccompAddFDFlagSetFD        = 1
	seccompUserNotifSyncWakeUp   = 1

	prSetNoNewPrivs = 38
)

// A listener is the descriptor on which the kernel reports the calls that a filter has suspended.
type listener uintptr

// installFilter puts the calling thread under a seccomp filter that suspends the set of system calls s.
func installFilter(s scope) (listener, error) {
	if abi.arch == 0 {
		return 0, fmt.Errorf("%s is not supported", runtime.GOARCH)
	}
	scope, _ := os.ReadFile("/proc/sys/kernel/yama/ptrace_scope") // Without Yama, there is no restriction.
	if s := strings.TrimSpace(string(scope)); s == "3" || s == "2" && os.Geteuid() != 0 {
		return 0, fmt.Errorf("kernel.yama.ptrace_scope is %s, and must be at most 1", s)
	}
	program := filterProgram(s)
	filter := &syscall.SockFprog{Len: uint16(len(program)), Filter: &program[0]}
	flags := uintptr(seccompFilterFlagNewListener | seccompFilterFlagSpecAllow | seccompFilterFlagWaitKillableRecv)
	install := func() (uintptr, syscall.Errno) {
		fd, _, errno := syscall.Syscall(uintptr(abi.seccomp), seccompSetModeFilter, flags,
			uintptr(unsafe.Pointer(filter)))
		return fd, errno
	}
	fd, errno := install()
	if errno == syscall.EINVAL { // Linux before 5.19
		flags &^= seccompFilterFlagWaitKillableRecv
		fd, errno = install()
	}
	if errno == syscall.EACCES { // An unprivileged process must first set no_new_privs.
		// If prctl fails, so does install.
		_, _, _ = syscall.RawSyscall6(syscall.SYS_PRCTL, prSetNoNewPrivs, 1, 0, 0, 0, 0)
		fd, errno = install()
	}
	if errno != 0 {
		return 0, os.NewSyscallError("seccomp", errno)
	}
	// Probe for ADDFD, the newest ioctl that is needed, with a call that does not exist. Only a kernel that supports
	// the ioctl returns ENOENT.
	if err := (call{listener: listener(fd)}).replaceDescriptor(int(fd)); !errors.Is(err, syscall.ENOENT) {
		return 0, errors.Join(fmt.Errorf("SECCOMP_IOCTL_NOTIF_ADDFD: %w", err), syscall.Close(int(fd)))
	}
	// Calls on files are frequent. Since Linux 6.6, this flag wakes the listener on the caller's core.
	if s&(metadataCalls|contentCalls) != 0 {
		_, _, _ = syscall.Syscall(syscall.SYS_IOCTL, fd, seccompIoctlNotifSetFlags, seccompUserNotifSyncWakeUp)
	}
	return listener(fd), nil
}

func (l listener) ioctl(request uintptr, argument unsafe.Pointer) error {
	for {
		switch _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, uintptr(l), request, uintptr(argument)); errno {
		case 0:
			return nil
		case syscall.EINTR:
		default:
			return errno
		}
	}
}

// notification is struct seccomp_notif.
type notification struct {
	id        uint64
	pid, _    uint32
	number, _ uint32
	_         uint64
	args      [6]uint64
}

// A call is a suspended system call. For a call on a socket, the first argument is the descriptor.
type call struct {
	notification
	listener        listener
	followsLostCall bool // An earlier call was interrupted before the listener could receive it.
	hasMounts       bool // The command has mounted something, so it may resolve a path differently than this process.
}

// serve passes each suspended call to handle, which must reply to it.
func (l listener) serve(handle func(call)) {
	for next := uint64(0); ; { // The IDs of a filter's calls are consecutive.
		c := call{listener: l}
		switch err := l.ioctl(seccompIoctlNotifRecv, unsafe.Pointer(&c.notification)); {
		case err == nil:
			c.followsLostCall, next = c.id != next, c.id+1
			handle(c)
		case !errors.Is(err, syscall.ENOENT): // ENOENT only says that the caller was interrupted.
			_ = syscall.Close(int(l)) // From now on, the kernel fails the calls.
			return
		}
	}
}

// isPending reports whether the caller still waits for the reply. If the caller was killed, what was read from its
// memory or from /proc is invalid.
func (c call) isPending() bool {
	return c.listener.ioctl(seccompIoctlNotifIDValid, unsafe.Pointer(&c.id)) == nil
}

// A reply is struct seccomp_notif_resp without the ID. The zero value lets the call return 0 without making it.
type reply struct {
	value uint64
	error int32
	flags uint32
}

// proceed lets the kernel make the call.
var proceed = reply{flags: seccompUserNotifFlagContinue}

// finish ends a call without making it. If errno is 0, the call succeeds.
func finish(errno syscall.Errno) reply { return reply{error: -int32(errno)} }

// proceedUnless fails a call with an error, or lets it proceed if errno is 0.
func proceedUnless(errno syscall.Errno) reply {
	if errno != 0 {
		return finish(errno)
	}
	return proceed
}

// send replies to the call. It fails if the caller was killed or, before Linux 5.19, interrupted.
func (c call) send(r reply) error {
	response := struct {
		id uint64
		reply
	}{c.id, r}
	return c.listener.ioctl(seccompIoctlNotifSend, unsafe.Pointer(&response))
}

// replaceDescriptor makes the descriptor of the call a duplicate of fd, which is closed on exec.
func (c call) replaceDescriptor(fd int) error {
	request := struct { // struct seccomp_notif_addfd
		id                                 uint64
		flags, source, target, targetFlags uint32
	}{c.id, seccompAddFDFlagSetFD, uint32(fd), uint32(c.args[0]), syscall.O_CLOEXEC}
	return c.listener.ioctl(seccompIoctlNotifAddFD, unsafe.Pointer(&request))
}
