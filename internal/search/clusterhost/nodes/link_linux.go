package nodes

import (
	"errors"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// link connects the host with a node by two pipes. Each byte that the host sends lets the node run for a window, an
// interval of virtual time. Each byte that the host receives says that the node has reached the end of its window.
// Pipes are cheaper than a socket, on which each read would wake the writer, too.
type link struct {
	to, from int         // the host's ends of the pipes; to is -1 once it is closed
	others   [2]*os.File // the node's ends: it reads the first, and writes the second
	running  bool        // whether the node is in a window
}

func newLink() (*link, error) {
	var to, from [2]int
	if err := unix.Pipe2(to[:], unix.O_CLOEXEC); err != nil {
		return nil, os.NewSyscallError("pipe2", err)
	}
	if err := unix.Pipe2(from[:], unix.O_CLOEXEC); err != nil {
		return nil, errors.Join(os.NewSyscallError("pipe2", err), unix.Close(to[0]), unix.Close(to[1]))
	}
	others := [2]*os.File{os.NewFile(uintptr(to[0]), "link"), os.NewFile(uintptr(from[1]), "link")}
	return &link{to: to[1], from: from[0], others: others}, nil
}

// run lets the node run for one window. The write fails if the node has ended; that error is ignored, because wait
// notices the end.
func (l *link) run() {
	signal := [1]byte{1}
	_, _, _ = unix.RawSyscall(unix.SYS_WRITE, uintptr(l.to), uintptr(unsafe.Pointer(&signal)), 1)
	l.running = true
}

// wait returns true when the node has reached the end of its window, and false if the node has ended instead.
//
// Most windows take microseconds. So this goroutine first waits in raw system calls, which keep its P (its processor in
// Go's scheduler): handing the P to another thread and back would cost more than the window. That wait is bounded, and
// a signal ends it, so that a garbage collection or another goroutine is not held up.
func (l *link) wait() bool {
	var signal [1]byte
	if l.running {
		l.running = false
		poll, limit := unix.PollFd{Fd: int32(l.from), Events: unix.POLLIN}, unix.NsecToTimespec(5e6)
		ready, _, _ := unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&poll)), 1,
			uintptr(unsafe.Pointer(&limit)), 0, 0, 0)
		if ready == 1 {
			n, _, _ := unix.RawSyscall(unix.SYS_READ, uintptr(l.from), uintptr(unsafe.Pointer(&signal)), 1)
			return n == 1
		}
	}
	for {
		if n, err := unix.Read(l.from, signal[:]); err != unix.EINTR {
			return n == 1
		}
	}
}

// stop closes the pipe to the node, which then exits as soon as it waits for its next window.
func (l *link) stop() {
	if l.to >= 0 {
		_ = unix.Close(l.to)
		l.to = -1
	}
}

func (l *link) close() {
	l.stop()
	_ = unix.Close(l.from)
}
