// Added to package net by windtunnel: the descriptors of TCP listeners and UDP sockets in memory.
//
// Such a descriptor refers to a real socket, the placeholder, which is never bound or connected and only holds the
// socket options and file flags. Package syscall passes the calls that concern addresses and data to memorySystemCall.
//
// The list of descriptors has no lock, which would be a scheduling point. Only one goroutine runs at a time anyway.

package net

import (
	"internal/poll"
	"os"
	"syscall"
	_ "unsafe"
)

//go:linkname seededSetSimulated syscall.seededSetSimulated
func seededSetSimulated(fd int, is bool) bool

//go:linkname seededRealSocket syscall.seededRealSocket
func seededRealSocket(family, kind, protocol uintptr) (int, syscall.Errno)

//go:linkname seededKernelCall runtime.seededKernelCall
//go:noescape
//go:nosplit
func seededKernelCall(call *[7]uintptr) (r1, r2, errno uintptr)

type memoryDescriptor struct {
	number int
	fd     *netFD
	// owns says that the socket fd exists only for its descriptors, and is closed with the last of them. Otherwise the
	// program holds fd, and the descriptor belongs to its syscall.RawConn.
	owns bool
	next *memoryDescriptor
}

var memoryDescriptors *memoryDescriptor

// memoryAddDescriptor makes the placeholder number stand for the socket fd. On an error it closes the placeholder.
//
//go:norace
func memoryAddDescriptor(number int, fd *netFD, owns bool) error {
	if !seededSetSimulated(number, true) {
		syscall.Close(number)
		return syscall.EMFILE
	}
	memoryDescriptors = &memoryDescriptor{number, fd, owns, memoryDescriptors}
	return nil
}

// memorySocketOf returns the socket for which a descriptor stands, or nil.
//
//go:norace
func memorySocketOf(number int) (fd *netFD, owns bool) {
	for d := memoryDescriptors; d != nil; d = d.next {
		if d.number == number {
			return d.fd, d.owns
		}
	}
	return nil, false
}

// memoryRemoveDescriptor forgets a descriptor, if it is known. It returns the socket if that has to be closed now.
//
//go:norace
func memoryRemoveDescriptor(number int) (unused *netFD) {
	fd, owns := memorySocketOf(number)
	seededSetSimulated(number, false)
	for link := &memoryDescriptors; *link != nil; {
		if d := *link; d.number == number {
			*link = d.next
		} else {
			owns, link = owns && d.fd != fd, &d.next
		}
	}
	if owns {
		return fd
	}
	return nil
}

// memoryKernelCall makes a real system call, which bypasses the simulation. No argument may be a pointer.
func memoryKernelCall(trap, a1, a2, a3 uintptr) (int, error) {
	result, _, errno := seededKernelCall(&[7]uintptr{trap, a1, a2, a3})
	if errno != 0 {
		return -1, syscall.Errno(errno)
	}
	return int(result), nil
}

// memoryPlaceholder opens a placeholder socket. On a machine without IPv6 it falls back to IPv4.
func memoryPlaceholder(family, kind int) (int, error) {
	socket, err := memoryKernelCall(syscall.SYS_SOCKET, uintptr(family), uintptr(kind), 0)
	if err == syscall.EAFNOSUPPORT {
		return memoryKernelCall(syscall.SYS_SOCKET, syscall.AF_INET, uintptr(kind), 0)
	}
	return socket, err
}

// memoryOpenDescriptor is socket(2) on a node.
func memoryOpenDescriptor(family, flags, protocol int) (int, error) {
	kind := flags &^ (syscall.SOCK_NONBLOCK | syscall.SOCK_CLOEXEC)
	tcp := kind == syscall.SOCK_STREAM && (protocol == 0 || protocol == syscall.IPPROTO_TCP)
	udp := kind == syscall.SOCK_DGRAM && (protocol == 0 || protocol == syscall.IPPROTO_UDP)
	if family != syscall.AF_INET && family != syscall.AF_INET6 || !tcp && !udp || seededAllowsOutside() {
		socket, errno := seededRealSocket(uintptr(family), uintptr(flags), uintptr(protocol))
		return socket, errno
	}
	socket, err := memoryPlaceholder(family, flags)
	if err != nil {
		return -1, err
	}
	local := memoryEnd{}.addr(kind, family)
	fd := newMemoryFD(kind, local.Network(), local, nil, &memorySocket{in: newMemoryQueue()})
	fd.family, fd.memory.in.idle = family, tcp // A TCP socket is idle until it listens.
	return socket, memoryAddDescriptor(socket, fd, true)
}

// memoryCloseDescriptor is close(2).
func memoryCloseDescriptor(number int) error {
	_, err := memoryKernelCall(syscall.SYS_CLOSE, uintptr(number), 0, 0)
	if unused := memoryRemoveDescriptor(number); unused != nil {
		unused.Close()
	}
	return err
}

// memoryDuplicate implements a call of dup, dup2, dup3 or fcntl from or to a simulated descriptor.
func memoryDuplicate(trap, from, a2, a3 uintptr) (int, error) {
	to, err := memoryKernelCall(trap, from, a2, a3)
	if err != nil || to == int(from) {
		return to, err
	}
	if replaced := memoryRemoveDescriptor(to); replaced != nil {
		defer replaced.Close()
	}
	fd, owns := memorySocketOf(int(from))
	if fd == nil {
		return to, nil
	}
	if !owns {
		fd = fd.memoryCopy()
	}
	return to, memoryAddDescriptor(to, fd, true)
}

// memoryCopy returns another reference to a socket, with its own deadlines. Closing the last reference closes it.
func (fd *netFD) memoryCopy() *netFD {
	s := &memorySocket{in: fd.memory.in}
	s.in.addCopy()
	memoryNetwork.Lock()
	defer memoryNetwork.Unlock()
	other := &netFD{
		pfd: poll.FD{Sysfd: -1}, family: fd.family, sotype: fd.sotype, net: fd.laddr.Network(),
		laddr: fd.laddr, raddr: fd.raddr, memory: s,
	}
	s.key = fd.memory.key
	if s.key != "" {
		memoryNetwork.bound[s.key] = append(memoryNetwork.bound[s.key], other)
	}
	return other
}

//go:norace
func (q *memoryQueue) addCopy() { q.copies++ }

// hasDescriptor reports whether a socket can have a placeholder, as TCP listeners and UDP sockets can.
func (s *memorySocket) hasDescriptor() bool { return s.out == nil && !s.unix }

// memoryFile returns a file from which FileListener or FilePacketConn makes the socket again, in this process.
func (fd *netFD) memoryFile() (*os.File, error) {
	if !fd.memory.hasDescriptor() {
		memoryLacks("File of a TCP connection or a unix socket") // reports that this is not simulated
		return nil, syscall.EOPNOTSUPP
	}
	socket, _, err := fd.memoryAcquire() // takes a reference to the placeholder
	if err != nil {
		return nil, err
	}
	defer fd.memory.release()
	number, err := memoryDuplicate(syscall.SYS_FCNTL, uintptr(socket), syscall.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("fcntl", err)
	}
	return newUnixFile(number, fd.name()), nil
}

// memoryFileFD returns a copy of the socket that a file has open. ok is false if that socket is not simulated.
func memoryFileFD(file *os.File) (fd *netFD, err error, ok bool) {
	if !seededInBubble() {
		return nil, nil, false
	}
	number := file.Fd()
	original, _ := memorySocketOf(int(number))
	if original == nil {
		return nil, nil, false
	}
	if original.sotype == syscall.SOCK_DGRAM {
		if err := original.memoryBindIfUnbound(); err != nil {
			return nil, os.NewSyscallError("bind", err), true
		}
	}
	fd = original.memoryCopy()
	socket, err := memoryKernelCall(syscall.SYS_FCNTL, number, syscall.F_DUPFD_CLOEXEC, 0)
	if err == nil {
		syscall.SetNonblock(socket, true)
		err = memoryAddDescriptor(socket, fd, false)
	}
	if err != nil {
		fd.Close()
		return nil, os.NewSyscallError("fcntl", err), true
	}
	fd.memory.real = &memoryReal{socket, -1, 1} // the placeholder, no peer, and one reference
	return fd, nil, true
}
