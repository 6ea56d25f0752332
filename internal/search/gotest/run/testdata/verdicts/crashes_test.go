package verdicts

import (
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
)

// badAddress gets EFAULT from the kernel, but crashes the code that takes the kernel's place.
const badAddress = 8

func TestCrashesTheClock(*testing.T) { syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, 0, badAddress, 0) }

func TestCrashesTheNetwork(*testing.T) {
	listener, _ := net.Listen("tcp", "127.0.0.1:0")
	raw, _ := listener.(*net.TCPListener).SyscallConn()
	raw.Control(func(fd uintptr) { syscall.Syscall(syscall.SYS_GETSOCKNAME, fd, badAddress, badAddress) })
}

func TestNilMutex(*testing.T) { (*sync.Mutex)(nil).TryLock() }

func TestNilValue(*testing.T) { (*atomic.Value)(nil).Load() }

func TestNilMap(*testing.T) { (*sync.Map)(nil).Load(1) }

func TestNilCounter(*testing.T) { atomic.AddInt32(nil, 1) }
