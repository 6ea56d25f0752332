// Added to package net by windtunnel: datagram sockets in memory.

package net

import (
	shm "internal/goos"
	"internal/poll"
	"net/netip"
	"os"
	"syscall"
)

// receive takes a datagram.
func (s *memorySocket) receive(p []byte) (int, Addr, error) {
	q := s.in
	q.mu.Lock()
	defer q.mu.Unlock()
	for ; ; q.changed.Wait() {
		switch {
		case q.readerClosed:
			return 0, nil, poll.ErrNetClosing
		case q.readDeadline.passed:
			return 0, nil, poll.ErrDeadlineExceeded
		case q.refused:
			q.refused = false
			return 0, nil, os.NewSyscallError("read", syscall.ECONNREFUSED)
		case len(q.datagrams) > 0:
			first := q.datagrams[0]
			q.datagrams = q.datagrams[1:]
			return copy(p, first.data), first.from, nil
		}
	}
}

func (fd *netFD) memoryReceive(p []byte) (int, netip.AddrPort, error) {
	n, from, err := fd.memory.receive(p)
	if err != nil {
		return 0, netip.AddrPort{}, err
	}
	address := from.(*UDPAddr).AddrPort()
	if local := fd.laddr.(*UDPAddr); len(local.IP) == IPv6len && local.IP.To4() == nil {
		return n, netip.AddrPortFrom(netip.AddrFrom16(address.Addr().As16()), address.Port()), nil
	}
	return n, netip.AddrPortFrom(address.Addr().Unmap(), address.Port()), nil
}

// memorySend sends a datagram to an address, or to the one that the socket is connected to. It is lost if nobody has
// that address.
func (fd *netFD) memorySend(data []byte, to *UDPAddr) (int, error) {
	connected := to == nil
	if connected {
		to, _ = fd.raddr.(*UDPAddr)
	}
	fd.memory.in.mu.Lock()
	closed := fd.memory.in.readerClosed
	fd.memory.in.mu.Unlock()
	switch {
	case closed:
		return 0, poll.ErrNetClosing
	case to == nil:
		return 0, os.NewSyscallError("sendto", syscall.EDESTADDRREQ)
	case len(data) > memoryMaxDatagram:
		return 0, os.NewSyscallError("sendto", syscall.EMSGSIZE)
	case nodeIsOther(to.IP):
		from := uint64(fd.laddr.(*UDPAddr).Port)
		seededSend(&shm.Frame{
			Kind: shm.FrameDatagram, Peer: nodeAddress(to.IP), Port: uint64(to.Port), From: from,
		}, data)
		memorySent()
		return len(data), nil
	case !memoryLocal(to.IP):
		return 0, memoryRefuse("udp", to.String(), syscall.ENETUNREACH)
	}
	memoryNetwork.Lock()
	receiver := memoryFind("udp", to.IP, to.Port)
	memoryNetwork.Unlock()
	if receiver == nil {
		if connected {
			q := fd.memory.in
			q.mu.Lock()
			q.refused = true
			q.mu.Unlock()
			q.changed.Broadcast()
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
func memoryPacketConn(network string, local, remote *UDPAddr) (fd *netFD, err error, ok bool) {
	address := UDPAddr{}
	if local != nil {
		address = *local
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
	if remote != nil && memoryFind("udp", remote.IP, remote.Port) == nil && memoryOther("udp", remote.IP, remote.Port) {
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
	key, err := memoryBind("udp", address.IP, &address.Port)
	if err != nil {
		return nil, err, true
	}
	var peer Addr
	if remote != nil {
		peer = remote
	}
	fd = newMemoryFD(syscall.SOCK_DGRAM, network, &address, peer, &memorySocket{in: newMemoryQueue(), key: key})
	memoryNetwork.bound[key] = fd
	return fd, nil, true
}
