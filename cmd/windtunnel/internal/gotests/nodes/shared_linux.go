package nodes

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

func newMemory() (*memory, error) {
	fd, err := unix.MemfdCreate("windtunnel-node", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	m := &memory{file: os.NewFile(uintptr(fd), "node")}
	const size = memoryHead + 2*memoryFrames
	if err := unix.Ftruncate(fd, size); err != nil {
		m.close()
		return nil, os.NewSyscallError("ftruncate", err)
	}
	if m.mapped, err = unix.Mmap(fd, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED); err != nil {
		m.close()
		return nil, os.NewSyscallError("mmap", err)
	}
	return m, nil
}

func (m *memory) close() {
	if m.mapped != nil {
		_ = unix.Munmap(m.mapped)
		m.mapped = nil
	}
	m.file.Close()
}

// link connects the host with a node by two pipes. Each byte that the host sends lets the node run, and each that it
// receives says that the node has reached the end of its window. With a socket, each read would wake the writer, too.
type link struct {
	to, from int         // to is -1 when it is closed
	others   [2]*os.File // the node's ends: it reads the first, and writes the second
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
	return &link{to[1], from[0], others}, nil
}

// run lets the node run. A node that has ended does not matter: wait notices it.
func (l *link) run() { _, _ = unix.Write(l.to, []byte{1}) }

// wait returns when the node has reached the end of its window, and false if it has ended instead.
func (l *link) wait() bool {
	var signal [1]byte
	for {
		if n, err := unix.Read(l.from, signal[:]); err != unix.EINTR {
			return n == 1
		}
	}
}

// stop makes the node exit where it waits.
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
