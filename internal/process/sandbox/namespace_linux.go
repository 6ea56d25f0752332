package sandbox

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// Only a process within a new network namespace can bring up its loopback interface. So this program starts itself
// there as a helper, with the constant helper as argv[0]. The helper brings up the interface, and then executes the
// command.
const helper, selfPath = "windtunnel-sandbox", "/proc/self/exe"

// hasHelper says that this program has called RunHelperIfAsked. A program that has not, such as a test binary, would
// run its main function again in place of the helper.
var hasHelper bool

// RunHelperIfAsked runs the helper if this process was started as the helper, and then does not return. A program must
// call it at the beginning of main, or its commands get no namespace.
func RunHelperIfAsked() {
	hasHelper = true
	if len(os.Args) == 0 || os.Args[0] != helper {
		return
	}
	if err := runHelper(os.Args[1:]); err != nil {
		const cannotExecute = 126 // The shell uses this code, too.
		fmt.Fprintf(os.Stderr, "%s: %v\n", helper, err)
		os.Exit(cannotExecute)
	}
	os.Exit(0)
}

// runHelper prepares the namespace, and then executes command unless it is empty.
func runHelper(command []string) error {
	if err := raiseLoopback(); err != nil || len(command) == 0 {
		return err
	}
	runtime.LockOSThread() // Capabilities belong to a thread.
	if err := unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0); err != nil {
		return os.NewSyscallError("prctl", err)
	}
	return fmt.Errorf("start %s: %w", command[0], syscall.Exec(command[0], command[1:], os.Environ()))
}

func raiseLoopback() error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return os.NewSyscallError("socket", err)
	}
	lo, _ := unix.NewIfreq("lo") // The name is valid.
	lo.SetUint16(unix.IFF_UP | unix.IFF_LOOPBACK)
	return errors.Join(os.NewSyscallError("ioctl", unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, lo)), unix.Close(fd))
}

// namespaces returns the attributes with which this user gets a network namespace, or nil if the system allows none.
// They are tried out, because some systems allow a namespace, but nothing within it.
var namespaces = sync.OnceValue(func() *syscall.SysProcAttr {
	if !hasHelper {
		return nil
	}
	user, group := os.Geteuid(), os.Getegid()
	for _, attributes := range []*syscall.SysProcAttr{
		{Cloneflags: unix.CLONE_NEWNET},
		{
			Cloneflags:  unix.CLONE_NEWUSER | unix.CLONE_NEWNET,
			UidMappings: []syscall.SysProcIDMap{{ContainerID: user, HostID: user, Size: 1}},
			GidMappings: []syscall.SysProcIDMap{{ContainerID: group, HostID: group, Size: 1}},
			AmbientCaps: []uintptr{unix.CAP_NET_ADMIN},
		},
	} {
		probe := &exec.Cmd{Path: selfPath, Args: []string{helper}, SysProcAttr: attributes}
		if probe.Run() == nil {
			return attributes
		}
	}
	return nil
})

// Unshare changes a command so that it starts in a network namespace of its own, if the system allows that.
func Unshare(command *exec.Cmd) {
	wanted := namespaces()
	if wanted == nil {
		return
	}
	if command.SysProcAttr == nil {
		command.SysProcAttr = &syscall.SysProcAttr{}
	}
	a := command.SysProcAttr
	a.Cloneflags, a.AmbientCaps = wanted.Cloneflags, wanted.AmbientCaps
	a.UidMappings, a.GidMappings = wanted.UidMappings, wanted.GidMappings
	command.Path, command.Args = selfPath, append([]string{helper, command.Path}, command.Args...)
}
