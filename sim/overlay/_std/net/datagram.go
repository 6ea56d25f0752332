// Added to package net by windtunnel: datagram sockets in memory.

package net

import (
	"cmp"
	shm "internal/goos"
	"internal/poll"
	"net/netip"
	"os"
	"syscall"
	"time"
)

// receive takes a datagram, and drops what does not fit.
func (s *memorySocket) receive(p []byte) (int, Addr, error) {
	datagram, err := s.nextDatagram()
	return copy(p, datagram.data), datagram.from, err
}

func (s *memorySocket) nextDatagram() (none memoryDatagram, err error) {
	q := s.in
	q.mu.Lock()
	defer q.mu.Unlock()
	for ; ; q.changed.Wait() {
		switch {
		case s.closed:
			return none, poll.ErrNetClosing
		case q.readDeadline.passed:
			return none, poll.ErrDeadlineExceeded
		case q.refused:
			q.refused = false
			return none, os.NewSyscallError("read", syscall.ECONNREFUSED)
		case len(q.datagrams) > 0:
			first := q.datagrams[0]
			q.datagrams = q.datagrams[1:]
			return first, nil
		}
	}
}

func (fd *netFD) memoryReceive(p []byte) (n, flags int, from netip.AddrPort, err error) {
	datagram, err := fd.memory.nextDatagram()
	if err != nil {
		return 0, 0, from, err
	}
	if len(datagram.data) > len(p) {
		flags = syscall.MSG_TRUNC
	}
	from = datagram.from.(*UDPAddr).AddrPort()
	address := from.Addr().Unmap()
	if local := fd.laddr.(*UDPAddr); len(local.IP) == IPv6len && local.IP.To4() == nil {
		address = netip.AddrFrom16(address.As16())
	}
	return copy(p, datagram.data), flags, netip.AddrPortFrom(address, from.Port()), nil
}

// sendError returns why a datagram socket cannot send, or nil.
func (s *memorySocket) sendError() error {
	if s.isClosed() {
		return poll.ErrNetClosing
	}
	if deadline := s.getOptions().sendDeadline; !deadline.IsZero() && time.Until(deadline) <= 0 {
		return poll.ErrDeadlineExceeded
	}
	return nil
}

// refuse notes that a datagram of a connected socket had no receiver. Its next read or write fails.
func (q *memoryQueue) refuse() {
	q.mu.Lock()
	q.refused = true
	q.mu.Unlock()
	q.changed.Broadcast()
}

// memorySend sends a datagram to an address, or to the one that the socket is connected to. It is lost if nobody has
// that address.
func (fd *netFD) memorySend(data []byte, to *UDPAddr) (int, error) {
	connected := to == nil
	if connected {
		to, _ = fd.raddr.(*UDPAddr)
	}
	fd.memory.in.mu.Lock()
	err, refused := fd.memory.sendError(), fd.memory.in.refused
	fd.memory.in.refused = refused && err != nil
	fd.memory.in.mu.Unlock()
	switch {
	case err != nil:
		return 0, err
	case refused:
		return 0, os.NewSyscallError("write", syscall.ECONNREFUSED)
	case to == nil:
		return 0, os.NewSyscallError("sendto", syscall.EDESTADDRREQ)
	case len(data) > memoryMaxDatagram:
		return 0, os.NewSyscallError("sendto", syscall.EMSGSIZE)
	case nodeIsOther(to.IP):
		f := shm.Frame{
			Kind: shm.FrameDatagram, Peer: nodeAddress(to.IP), Port: uint64(to.Port),
			From: uint64(fd.laddr.(*UDPAddr).Port),
		}
		if connected {
			f.Conn = shm.Connected
		}
		seededSend(&f, data)
		memorySent()
		return len(data), nil
	case !memoryLocal(to.IP):
		return 0, memoryRefuse("udp", to.String(), syscall.ENETUNREACH)
	}
	memoryNetwork.Lock()
	receiver := memoryFind("udp", to.IP, to.Port, fd.laddr.(*UDPAddr).Port)
	memoryNetwork.Unlock()
	if receiver == nil {
		if connected {
			fd.memory.in.refuse()
		}
		return len(data), nil
	}
	from := *fd.laddr.(*UDPAddr)
	if from.IP == nil || from.IP.IsUnspecified() {
		from.IP = IPv4(127, 0, 0, 1)
	}
	if receiver.memoryHears(&from) {
		receiver.memory.in.deliver(data, &from)
		memorySent()
	}
	return len(data), nil
}

// memoryHears reports whether a datagram socket receives from an address: it may be connected to another one.
func (fd *netFD) memoryHears(from *UDPAddr) bool {
	peer, _ := fd.raddr.(*UDPAddr)
	return peer == nil || peer.Port == from.Port && peer.IP.Equal(from.IP)
}

// deliver adds a datagram.
func (q *memoryQueue) deliver(data []byte, from Addr) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.datagrams) < memoryMaxDatagrams {
		q.datagrams = append(q.datagrams, memoryDatagram{append([]byte(nil), data...), from})
		q.changed.Broadcast()
	}
}

// memoryPacketConn opens a datagram socket, connected if remote is not nil.
func memoryPacketConn(network string, local, remote *UDPAddr, setup memorySetup) (fd *netFD, err error, ok bool) {
	address := UDPAddr{}
	if local != nil {
		address = *local
	}
	named := cmp.Or(remote, &address)
	options, err := setup.options(network, named.IP, named)
	if err != nil {
		return nil, err, true
	}
	other := remote != nil && nodeIsOther(remote.IP)
	if remote != nil && !other && !memoryLocal(remote.IP) {
		ok, err = memoryServes("udp", remote.IP, remote.Port)
		return nil, err, ok
	}
	if ok, err = memoryServes("udp", address.IP, address.Port); err != nil || !ok {
		return nil, err, ok
	}
	defer memoryNetwork.Unlock()
	if remote != nil && memoryOther("udp", remote.Port) {
		if seededAllowsOutside() {
			return nil, nil, false
		}
		memoryRefuse("udp", remote.String(), syscall.ECONNREFUSED) // it gets the error when it reads
	}
	switch {
	case other && (address.IP == nil || address.IP.IsUnspecified()):
		address.IP = nodeIP(uint64(seededAddress()))
	case remote != nil && (address.IP == nil || address.IP.IsUnspecified()):
		address.IP = IPv4(127, 0, 0, 1)
	case address.IP == nil && network == "udp4", network == "udp4" && address.IP.IsUnspecified():
		address.IP = IPv4zero
	case address.IP == nil:
		address.IP = IPv6unspecified
	}
	var peer Addr
	if remote != nil {
		peer = remote
	}
	fd = newMemoryFD(syscall.SOCK_DGRAM, network, &address, peer, &memorySocket{in: newMemoryQueue()})
	fd.memory.options = options
	return fd, memoryBind(fd, &address.Port), true
}
