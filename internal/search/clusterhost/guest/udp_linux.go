package guest

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

const maxDatagram4, maxDatagram6 = 65507, 65527 // the largest UDP payloads over IPv4 and IPv6, in bytes

// associate connects a UDP socket.
func (s *stack) associate(k *socket, wanted endpoint) unix.Errno {
	s.ensurePort(k)
	from, to, err := s.route(k, wanted)
	if err != 0 {
		return err
	}
	k.state, k.peer = connected, to
	if k.covers(from.addr()) { // Linux keeps the IPv6 address of an earlier connect, which then receives no IPv4.
		k.localEnd = from
	}
	return 0
}

func (s *stack) sendDatagram(k *socket, wanted endpoint, data []byte) unix.Errno {
	s.ensurePort(k)
	if wanted.Port == 0 {
		return unix.EDESTADDRREQ
	}
	from, to, err := s.route(k, wanted)
	switch {
	case err != 0:
		return err
	case len(data) > maxDatagram6, len(data) > maxDatagram4 && to.addr().Is4():
		return unix.EMSGSIZE
	case k.pendingError != 0:
		err, k.pendingError = unix.Errno(k.pendingError), 0
		return err
	case k.writeShut:
		return unix.EPIPE
	}
	learnsOfRefusal := k.state == connected && k.peer == to && k.covers(from.addr())
	if !s.isLocal(to.addr()) {
		e := Event{
			Kind: shm.FrameDatagram, Address: numberOf(to.addr()), Port: to.Port, From: from.Port,
			Data: slices.Clone(data),
		}
		if learnsOfRefusal {
			e.Conn = shm.Connected
		}
		s.m.send(e)
		return 0
	}
	switch receiver := s.find(udp, from, to); {
	case receiver != nil:
		s.addDatagram(receiver, from, to, data)
	case to.Port == dnsPort && to.addr().IsLoopback():
		s.serveQuery(k, from, to, data)
	case learnsOfRefusal:
		s.refuseDatagram(k)
	}
	return 0
}

// receiveDatagram takes a datagram from another node, or the reply that a datagram of this node had no receiver. It
// reports whether a socket has taken the event.
func (s *stack) receiveDatagram(e Event) bool {
	from, to := endpointOf(addrOf(e.Address), e.From), endpointOf(s.address, e.Port)
	if from.addr().IsLoopback() { // the name server
		to = endpointOf(loopback4, e.Port)
	}
	k := s.find(udp, from, to)
	switch {
	case k == nil:
		return false
	case e.Kind == shm.FrameDatagram:
		s.addDatagram(k, from, to, e.Data)
	case k.state == connected:
		s.refuseDatagram(k)
	}
	return true
}

// refuseDatagram tells a socket that its datagram had no receiver, as an ICMP "port unreachable" does.
func (s *stack) refuseDatagram(k *socket) {
	k.pendingError = int32(unix.ECONNREFUSED)
	s.notify(k, stateEdge) // stateEdge and inputEdge are events for edge-triggered polling.
}

// addDatagram puts a datagram into the inbox of a socket, or drops it if the inbox has no room.
func (s *stack) addDatagram(k *socket, from, to endpoint, data []byte) {
	const head = int(unsafe.Sizeof(datagramHead{}))
	room, size := s.room(k), head+(len(data)+3)&^3
	if size > len(room) {
		return
	}
	*(*datagramHead)(unsafe.Pointer(&room[0])) = datagramHead{uint32(len(data)), from, to}
	copy(room[head:], data)
	k.end += uint32(size)
	s.notify(k, inputEdge)
}
