// Added to package net by windtunnel: datagram sockets in memory. A memoryEnd is the address and port of a socket.

package net

import (
	shm "internal/goos"
	"internal/poll"
	"os"
	"slices"
	"syscall"
	"time"
)

const (
	memoryMaxDatagrams = 1000  // the most datagrams that wait to be read; later datagrams are lost
	memoryMaxDatagram4 = 65507 // the largest UDP payload over IPv4, in bytes
	memoryMaxDatagram6 = 65527 // the largest UDP payload over IPv6

	memoryPeek, memoryDontWait = 0x2, 0x40 // MSG_PEEK and MSG_DONTWAIT of Linux
)

type memoryDatagram struct {
	data []byte
	from Addr
	to   IP
}

// nextDatagram takes a datagram. flags are the flags of recv(2); a call that does not wait has no deadline.
func (s *memorySocket) nextDatagram(flags int) (none memoryDatagram, err error) {
	q, waits := s.in, flags&memoryDontWait == 0
	q.mu.Lock()
	defer q.mu.Unlock()
	for ; ; q.changed.Wait() {
		switch {
		case s.closed:
			return none, poll.ErrNetClosing
		case waits && s.readDeadline.passed:
			return none, poll.ErrDeadlineExceeded
		case q.takeRefusal():
			return none, syscall.ECONNREFUSED
		case len(q.datagrams) > 0:
			first := q.datagrams[0]
			if flags&memoryPeek == 0 {
				q.datagrams = q.datagrams[1:]
			}
			return first, nil
		case !waits:
			return none, syscall.EAGAIN
		}
	}
}

// memoryReceive reads a datagram into p, and its sender into from (a SockaddrInet4 or 6). call is used in errors.
func (fd *netFD) memoryReceive(call string, p, control []byte, from syscall.Sockaddr) (n, used, flags int, err error) {
	datagram, err := fd.memory.nextDatagram(0)
	if err != nil {
		return 0, 0, 0, wrapSyscallError(call, err)
	}
	switch sender := memoryEndOf(datagram.from); from := from.(type) {
	case *syscall.SockaddrInet4:
		from.Port = sender.port
		copy(from.Addr[:], sender.ip.To4())
	case *syscall.SockaddrInet6:
		from.Port = sender.port
		copy(from.Addr[:], sender.ip.To16())
	}
	n = copy(p, datagram.data)
	used, flags = fd.memoryDescribe(datagram, n, control)
	return n, used, flags, nil
}

// sendError returns why a datagram socket cannot send, or nil. flags are as for nextDatagram.
//
//go:norace
func (s *memorySocket) sendError(flags int) error {
	switch deadline := s.sendDeadline; {
	case s.closed:
		return poll.ErrNetClosing
	case flags&memoryDontWait == 0 && !deadline.IsZero() && time.Until(deadline) <= 0:
		return poll.ErrDeadlineExceeded
	}
	return nil
}

// refuse notes that a datagram of a connected socket had no receiver. Its next read or write fails.
func (q *memoryQueue) refuse() {
	q.mu.Lock()
	q.refused = true
	q.arrivals++
	q.mu.Unlock()
	q.changed.Broadcast()
}

// takeRefusal returns and clears the flag that refuse sets. It avoids a lock, which is a scheduling point.
//
//go:norace
func (q *memoryQueue) takeRefusal() (refused bool) {
	refused, q.refused = q.refused, false
	return refused
}

// memorySendTo is memorySend for the methods of UDPConn. to may be nil. call is the system call that errors name.
func (fd *netFD) memorySendTo(call string, data, control []byte, to syscall.Sockaddr) (n, used int, err error) {
	if n, err = fd.memorySend(data, control, memoryEndOf(to), 0); err != nil {
		return 0, 0, wrapSyscallError(call, err)
	}
	return n, len(control), nil
}

// memorySend sends a datagram to an address or, for the zero value, to the socket's connected peer. The datagram is
// lost if nobody has that address.
func (fd *netFD) memorySend(data, control []byte, to memoryEnd, flags int) (int, error) {
	q := fd.memory.in
	q.mu.Lock()
	err := fd.memory.sendError(flags)
	q.mu.Unlock()
	switch {
	case err != nil:
		return 0, err
	case fd.sotype != syscall.SOCK_DGRAM:
		return 0, syscall.EPIPE
	}
	if err := fd.memoryBindIfUnbound(); err != nil {
		return 0, err
	}
	from, peer := memoryEndOf(fd.laddr), memoryEndOf(fd.raddr)
	switch {
	case fd.family == syscall.AF_INET && len(data) > 1<<16-1:
		return 0, syscall.EMSGSIZE
	case to.ip == nil && peer.ip == nil:
		return 0, syscall.EDESTADDRREQ
	case to.ip == nil:
		to = peer
	case to.port <= 0 || to.port > memoryLastPort:
		return 0, syscall.EINVAL
	}
	local := from.ip
	from.ip, to.ip = memoryRoute(local, to.ip)
	if err := memoryRouteError(fd.memoryOnlyIPv6(), local, to.ip); err != nil {
		return 0, err
	}
	segments, err := fd.memoryApplyControl(data, control, &from)
	switch {
	case err != nil:
		return 0, err
	case len(data) > memoryMaxDatagram6, len(data) > memoryMaxDatagram4 && !memoryIs6(to.ip):
		return 0, syscall.EMSGSIZE
	case !memoryLocal(to.ip) && !nodeIsOther(to.ip):
		return 0, memoryRefuse("udp", to.addr(fd.sotype, fd.family).String(), syscall.ENETUNREACH)
	case q.takeRefusal():
		return 0, syscall.ECONNREFUSED
	}
	for _, segment := range segments {
		q.transmit(segment, from, to, to.equal(peer))
	}
	return len(data), nil
}

// transmit sends one datagram from the socket that owns q. If that socket is connected and nobody listens at the
// destination, its next read or write fails.
func (q *memoryQueue) transmit(data []byte, from, to memoryEnd, connected bool) {
	if nodeIsOther(to.ip) {
		f := shm.Frame{
			Kind: shm.FrameDatagram, Peer: nodeAddress(to.ip), Port: uint64(to.port), From: uint64(from.port),
		}
		if connected {
			f.Conn = shm.Connected
		}
		seededSend(&f, data) // passes the frame to the host
		memorySent()         // adds the scheduling points that follow a send
		return
	}
	memoryNetwork.Lock()
	receiver := memoryFind("udp", from, to)
	memoryNetwork.Unlock()
	if receiver != nil {
		receiver.memory.in.deliver(memoryDatagram{data, &UDPAddr{IP: from.ip, Port: from.port}, to.ip})
		memorySent()
	} else if connected {
		q.refuse()
	}
}

// deliver adds a copy of a datagram.
func (q *memoryQueue) deliver(datagram memoryDatagram) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.datagrams) < memoryMaxDatagrams {
		datagram.data = slices.Clone(datagram.data)
		q.datagrams = append(q.datagrams, datagram)
		q.arrivals++
		q.changed.Broadcast()
	}
}

// memoryConnectDatagrams sets the peer of a UDP socket, and binds the socket if needed. memoryNetwork is locked.
func (fd *netFD) memoryConnectDatagrams(peer memoryEnd) error {
	if fd.memory.key == "" { // A bound socket has a key in memoryNetwork.
		if err := fd.memoryBind(memoryEnd{}); err != nil {
			return err
		}
	}
	local := memoryEndOf(fd.laddr)
	from, to := memoryRoute(local.ip, peer.ip)
	if err := memoryRouteError(fd.memoryOnlyIPv6(), local.ip, to); err != nil {
		return err
	}
	if !memoryLocal(to) && !nodeIsOther(to) {
		return memoryRefuse("udp", peer.addr(fd.sotype, fd.family).String(), syscall.ENETUNREACH)
	}
	fd.laddr = memoryEnd{from, local.port}.addr(fd.sotype, fd.family)
	fd.raddr = memoryEnd{to, peer.port}.addr(fd.sotype, fd.family)
	return nil
}

// memoryPacketConn opens a datagram socket, connected if remote is not nil. !ok means: use a real socket instead.
func memoryPacketConn(network string, local, remote *UDPAddr, setup memorySetup) (fd *netFD, err error, ok bool) {
	if remote != nil && !nodeIsOther(remote.IP) && !memoryLocal(remote.IP) {
		ok, err = memoryServes("udp", remote.IP, remote.Port)
		return nil, err, ok
	}
	own, peer := memoryEndOf(local), memoryEndOf(remote)
	if remote != nil && memoryLeavesToKernel(peer.ip) || remote == nil && memoryLeavesToKernel(own.ip) {
		return nil, nil, false
	}
	plan, err := setup.plan(syscall.SOCK_DGRAM, network, own, peer, remote == nil)
	if err != nil {
		return nil, err, true
	}
	if ok, err = memoryServes("udp", own.ip, own.port); err != nil || !ok {
		return nil, err, ok
	}
	defer memoryNetwork.Unlock()                          // memoryServes has locked it
	if remote != nil && memoryOther("udp", remote.Port) { // A real process listens on that port.
		if seededAllowsOutside() {
			return nil, nil, false
		}
		// The dial succeeds; the program gets the error from a later read.
		memoryRefuse("udp", remote.String(), syscall.ECONNREFUSED)
	}
	if fd, err = plan.bind(); err != nil || remote == nil {
		return fd, err, true
	}
	fd.isConnected = true
	if err := fd.memoryConnectDatagrams(plan.remote); err != nil {
		fd.memory.closed = true
		return nil, os.NewSyscallError("connect", err), true
	}
	return fd, nil, true
}

func (fd *netFD) memoryBindIfUnbound() error {
	if fd.memory.key != "" {
		return nil
	}
	memoryNetwork.Lock()
	defer memoryNetwork.Unlock()
	if fd.memory.key != "" { // Another goroutine has bound it.
		return nil
	}
	return fd.memoryBind(memoryEnd{})
}
