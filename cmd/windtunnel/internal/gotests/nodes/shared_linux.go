package nodes

import (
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

// link is the host's end of a connection to a node. Each byte that it sends lets the node run, and each that it
// receives says that the node has reached the end of its window.
type link struct {
	fd    int
	other *os.File // the node's end
}

// newLink returns a link whose wait lasts for at most patience seconds.
func newLink(patience int64) (link, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return link{}, os.NewSyscallError("socketpair", err)
	}
	l := link{pair[0], os.NewFile(uintptr(pair[1]), "link")}
	err = unix.SetsockoptTimeval(l.fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Sec: patience})
	return l, os.NewSyscallError("setsockopt", err)
}

// run lets the node run. A node that has ended does not matter: wait notices it.
func (l link) run() { _, _ = unix.SendmsgN(l.fd, []byte{1}, nil, nil, unix.MSG_NOSIGNAL) }

// wait returns when the node has reached the end of its window, has ended, or does neither for too long.
func (l link) wait() state {
	var signal [1]byte
	for {
		switch n, err := unix.Read(l.fd, signal[:]); {
		case n == 1:
			return waits
		case err == unix.EINTR:
		case err == unix.EAGAIN:
			return stuck
		default:
			return ended
		}
	}
}

// stop makes the node exit where it waits.
func (l link) stop() { _ = unix.Shutdown(l.fd, unix.SHUT_WR) }

func (l link) close() { _ = unix.Close(l.fd) }
