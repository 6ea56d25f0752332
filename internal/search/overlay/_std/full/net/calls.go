// Added to package net by windtunnel: system calls on the descriptors of sockets in memory.
//
// Their pointers may lead to the goroutine's stack, so none may be stored in the heap.

package net

import (
	"internal/goarch"
	"internal/poll"
	"os"
	"slices"
	"syscall"
	"time"
	"unsafe"
)

//go:linkname seededServeSocket syscall.seededServeSocket
var seededServeSocket func(
	trap, fd, size, flags, length uintptr, data, name, nameSize unsafe.Pointer,
) (int, syscall.Errno)

func init() { seededServeSocket = memorySystemCall }

const (
	memorySendmmsg = 307*goarch.IsAmd64 + 269*goarch.IsArm64 // the number of sendmmsg(2)
	memoryMaxParts = 1024                                    // limits buffers per message and messages per call
)

// memorySystemCall simulates a system call on a socket in memory. See syscall.seededSocketCall for the arguments.
func memorySystemCall(
	trap, number, size, flags, length uintptr, data, name, nameSize unsafe.Pointer,
) (int, syscall.Errno) {
	n, err := 0, error(nil)
	switch fd, _ := memorySocketOf(int(number)); trap {
	case syscall.SYS_SOCKET:
		n, err = memoryOpenDescriptor(int(number), int(size), int(flags))
	case syscall.SYS_CLOSE:
		err = memoryCloseDescriptor(int(number))
	case syscall.SYS_SETSOCKOPT:
		_, _, errno := seededKernelCall(&[7]uintptr{trap, number, size, flags, uintptr(data), length})
		err = syscall.Errno(errno)
		fd.memory.setOptions(func(o *memoryOptions) { o.load(int(number), fd.sotype) })
	case syscall.SYS_BIND, syscall.SYS_CONNECT:
		err = fd.memorySetAddress(trap, memoryBytes(name, length))
	case syscall.SYS_GETSOCKNAME, syscall.SYS_GETPEERNAME:
		err = fd.memoryGetAddress(trap, name, (*uint32)(nameSize))
	case syscall.SYS_LISTEN:
		err = fd.memoryStartListening()
	case syscall.SYS_ACCEPT, syscall.SYS_ACCEPT4:
		err = syscall.EOPNOTSUPP
		if fd.sotype == syscall.SOCK_STREAM {
			err = memoryRefuseCall("accept(2) on a simulated socket")
		}
	case syscall.SYS_SHUTDOWN:
		err = memoryRefuseCall("shutdown(2) on a simulated socket")
	case syscall.SYS_EPOLL_CTL:
		err = memoryRefuseCall("epoll on a simulated socket")
	case syscall.SYS_READ, syscall.SYS_RECVFROM, syscall.SYS_WRITE, syscall.SYS_SENDTO,
		syscall.SYS_READV, syscall.SYS_WRITEV:
		m := syscall.Msghdr{Name: (*byte)(name), Namelen: uint32(length), Iovlen: 1}
		if trap == syscall.SYS_READV || trap == syscall.SYS_WRITEV {
			m.Iov, m.Iovlen = (*syscall.Iovec)(data), uint64(size)
		} else {
			m.Iov = &syscall.Iovec{Base: (*byte)(data), Len: uint64(size)}
		}
		if nameSize != nil {
			m.Namelen = *(*uint32)(nameSize)
		}
		n, err = fd.memoryTransfer(trap, int(number), &m, int(flags))
		if nameSize != nil {
			*(*uint32)(nameSize) = m.Namelen
		}
	case syscall.SYS_RECVMSG, syscall.SYS_SENDMSG:
		n, err = fd.memoryTransfer(trap, int(number), (*syscall.Msghdr)(data), int(flags))
	case syscall.SYS_RECVMMSG, memorySendmmsg:
		all := unsafe.Slice((*memoryBatched)(data), min(size, memoryMaxParts))
		n, err = fd.memoryTransferBatch(trap, int(number), all, int(flags))
	default:
		n, err = memoryDuplicate(trap, number, size, flags)
	}
	return n, memoryErrno(err)
}

// memoryRefuseCall reports a system call that is not simulated, and returns its error.
func memoryRefuseCall(what string) error {
	memoryLacks(what) // records the missing feature for the report
	return syscall.EPERM
}

// memoryErrno returns an error as the result of a system call.
func memoryErrno(err error) syscall.Errno {
	switch err := err.(type) {
	case nil:
		return 0
	case syscall.Errno:
		return err
	case memoryRefusal:
		return err.Errno
	case *os.SyscallError:
		return memoryErrno(err.Err)
	}
	return syscall.EAGAIN // a timeout or Close; the syscall.RawConn then returns the real error
}

func memoryBytes(p unsafe.Pointer, n uintptr) []byte {
	if p == nil {
		return nil
	}
	return unsafe.Slice((*byte)(p), n)
}

// The offsets in struct sockaddr_in and struct sockaddr_in6, and the smallest valid size of a sockaddr_in6.
const memoryPortAt, memoryIPv4At, memoryIPv6At, memoryMinName6 = 2, 4, 8, 24

// memoryDecodeName reads a struct sockaddr as a memoryEnd (IP and port). An IPv6 socket accepts IPv4, mapped or not.
func (fd *netFD) memoryDecodeName(name []byte, binds bool) (memoryEnd, error) {
	least := syscall.SizeofSockaddrInet4
	if len(name) >= least && fd.family == syscall.AF_INET6 && (binds || name[0] != syscall.AF_INET) {
		least = memoryMinName6
	}
	if len(name) < least {
		return memoryEnd{}, syscall.EINVAL
	}
	family, at, size := byte(syscall.AF_INET), memoryIPv4At, IPv4len
	if least == memoryMinName6 {
		family, at, size = syscall.AF_INET6, memoryIPv6At, IPv6len
	}
	if name[0] != family || name[1] != 0 {
		return memoryEnd{}, syscall.EAFNOSUPPORT
	}
	e := memoryEnd{make(IP, size), int(name[memoryPortAt])<<8 | int(name[memoryPortAt+1])}
	copy(e.ip, name[at:])
	return e, nil
}

// encode writes as much of a struct sockaddr as fits, and returns its whole size.
func (e memoryEnd) encode(family int, to []byte) uint32 {
	name := [syscall.SizeofSockaddrInet6]byte{byte(family), 0, byte(e.port >> 8), byte(e.port)}
	at, size := memoryIPv6At, len(name)
	if family == syscall.AF_INET {
		at, size = memoryIPv4At, syscall.SizeofSockaddrInet4
	}
	copy(name[at:], e.in(family).ip) // in converts the address to the family's form
	copy(to, name[:size])
	return uint32(size)
}

// memoryGetAddress is getsockname or getpeername.
func (fd *netFD) memoryGetAddress(trap uintptr, name unsafe.Pointer, size *uint32) error {
	address := fd.laddr
	if trap == syscall.SYS_GETPEERNAME {
		address = fd.raddr
	}
	switch {
	case address == nil:
		return syscall.ENOTCONN
	case size == nil:
		return syscall.EFAULT
	}
	*size = memoryEndOf(address).encode(fd.family, memoryBytes(name, uintptr(*size)))
	return nil
}

// memorySetAddress is bind or connect.
func (fd *netFD) memorySetAddress(trap uintptr, name []byte) error {
	address, err := fd.memoryDecodeName(name, trap == syscall.SYS_BIND)
	switch {
	case trap == syscall.SYS_CONNECT && fd.sotype == syscall.SOCK_STREAM:
		return memoryRefuseCall("connect(2) on a TCP socket that package net has not made")
	case err != nil:
		return err
	}
	memoryNetwork.Lock()
	defer memoryNetwork.Unlock()
	switch {
	case trap == syscall.SYS_CONNECT:
		return fd.memoryConnectDatagrams(address)
	case fd.memory.key != "", fd.memoryOnlyIPv6() && !memoryIs6(address.ip):
		return syscall.EINVAL
	case !memoryLocal(address.ip):
		return syscall.EADDRNOTAVAIL
	}
	return fd.memoryBind(address)
}

// memoryStartListening is listen.
func (fd *netFD) memoryStartListening() error {
	if fd.sotype != syscall.SOCK_STREAM {
		return syscall.EOPNOTSUPP
	}
	if err := fd.memoryBindIfUnbound(); err != nil {
		return err
	}
	memoryNetwork.Lock()
	defer memoryNetwork.Unlock()
	if slices.ContainsFunc(memoryBound(fd.memory.key), fd.memoryCollides) {
		return syscall.EADDRINUSE
	}
	fd.memory.in.idle = false // the socket's receive queue now takes connections
	return nil
}

// memoryBatched is struct mmsghdr.
type memoryBatched struct {
	syscall.Msghdr
	size uint32
}

// memoryTransferBatch is recvmmsg or sendmmsg.
func (fd *netFD) memoryTransferBatch(trap uintptr, number int, all []memoryBatched, flags int) (int, error) {
	for i := range all {
		n, err := fd.memoryTransfer(trap, number, &all[i].Msghdr, flags)
		switch {
		case err != nil && i == 0:
			return 0, err
		case err != nil:
			return i, nil
		case flags&syscall.MSG_WAITFORONE != 0:
			flags |= syscall.MSG_DONTWAIT
		}
		all[i].size = uint32(n)
	}
	return len(all), nil
}

// memoryTransfer sends or receives one message, by any of the system calls for that.
func (fd *netFD) memoryTransfer(trap uintptr, number int, m *syscall.Msghdr, flags int) (int, error) {
	switch {
	case m == nil:
		return 0, syscall.EFAULT
	case m.Iovlen > memoryMaxParts:
		return 0, syscall.EMSGSIZE
	}
	parts := unsafe.Slice(m.Iov, m.Iovlen)
	name := memoryBytes(unsafe.Pointer(m.Name), uintptr(m.Namelen))
	control := memoryBytes(unsafe.Pointer(m.Control), uintptr(m.Controllen))
	switch trap {
	case syscall.SYS_WRITE, syscall.SYS_WRITEV, syscall.SYS_SENDTO, syscall.SYS_SENDMSG, memorySendmmsg:
		return fd.memorySendParts(parts, name, control)
	case syscall.SYS_READ, syscall.SYS_READV:
		if !slices.ContainsFunc(parts, func(part syscall.Iovec) bool { return part.Len > 0 }) {
			return 0, nil
		}
	}
	datagram, err := fd.memoryAwaitDatagram(number, flags)
	if err != nil {
		return 0, err
	}
	n := 0
	for _, part := range parts {
		n += copy(memoryBytes(unsafe.Pointer(part.Base), uintptr(part.Len)), datagram.data[n:])
	}
	if m.Name != nil {
		m.Namelen = memoryEndOf(datagram.from).encode(fd.family, name)
	}
	used, result := fd.memoryDescribe(datagram, n, control) // writes the control messages, returns recvmsg's flags
	m.Controllen, m.Flags = uint64(used), int32(result)
	if flags&syscall.MSG_TRUNC != 0 {
		n = len(datagram.data)
	}
	return n, nil
}

func (fd *netFD) memorySendParts(parts []syscall.Iovec, name, control []byte) (_ int, err error) {
	var to memoryEnd
	if len(name) > 0 && fd.sotype == syscall.SOCK_DGRAM {
		if to, err = fd.memoryDecodeName(name, false); err != nil {
			return 0, err
		}
	}
	var data []byte
	for _, part := range parts {
		data = append(data, memoryBytes(unsafe.Pointer(part.Base), uintptr(part.Len))...)
	}
	return fd.memorySend(data, append([]byte(nil), control...), to, syscall.MSG_DONTWAIT)
}

// memoryAwaitDatagram receives for a descriptor, whose flags and SO_RCVTIMEO say how long that may take.
func (fd *netFD) memoryAwaitDatagram(number, flags int) (memoryDatagram, error) {
	status, _ := memoryKernelCall(syscall.SYS_FCNTL, uintptr(number), syscall.F_GETFL, 0)
	switch _, owns := memorySocketOf(number); {
	case fd.sotype != syscall.SOCK_DGRAM:
		return memoryDatagram{}, syscall.ENOTCONN
	case flags&syscall.MSG_ERRQUEUE != 0:
		return memoryDatagram{}, syscall.EAGAIN
	case status&syscall.O_NONBLOCK != 0:
		flags |= syscall.MSG_DONTWAIT
	case owns: // the socket is used only through descriptors, so its deadline is free for SO_RCVTIMEO
		var limit syscall.Timeval
		var deadline time.Time
		size := uint32(unsafe.Sizeof(limit))
		seededKernelCall(&[7]uintptr{
			syscall.SYS_GETSOCKOPT, uintptr(number), syscall.SOL_SOCKET, syscall.SO_RCVTIMEO,
			uintptr(unsafe.Pointer(&limit)), uintptr(unsafe.Pointer(&size)),
		})
		if limit.Nano() > 0 {
			deadline = time.Now().Add(time.Duration(limit.Nano()))
		}
		fd.memory.setReadDeadline(deadline)
	}
	datagram, err := fd.memory.nextDatagram(flags)
	if err == poll.ErrNetClosing && flags&syscall.MSG_DONTWAIT == 0 {
		err = syscall.EBADF
	}
	return datagram, err
}
