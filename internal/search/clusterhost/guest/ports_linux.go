package guest

import (
	"encoding/binary"
	"net/netip"

	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// This file has the addresses of a guest's sockets: which socket may bind a port, and which socket receives what is
// sent to the port.

// The ephemeral ports are Linux's default range.
const firstEphemeral, ephemeralPorts = 32768, 28232

var loopback4 = netip.AddrFrom4([4]byte{127, 0, 0, 1})

func endpointOf(address netip.Addr, port uint32) endpoint { return endpoint{address.As16(), port} }

func (e endpoint) addr() netip.Addr { return netip.AddrFrom16(e.Address).Unmap() }
func (e endpoint) String() string   { return netip.AddrPortFrom(e.addr(), uint16(e.Port)).String() }

func addrOf(address uint32) netip.Addr {
	return netip.AddrFrom4([4]byte(binary.BigEndian.AppendUint32(nil, address)))
}

// numberOf returns an IPv4 address as a number.
func numberOf(address netip.Addr) uint32 { return binary.BigEndian.Uint32(address.AsSlice()) }

func (s *stack) isLocal(address netip.Addr) bool { return address.IsLoopback() || address == s.address }

// isNode reports whether an address belongs to the other nodes of the cluster, to which the guest may send.
func (s *stack) isNode(address netip.Addr) bool {
	return s.m.config.NameOf != nil && address.Is4() && address.As4()[0] == 10 &&
		uint64(numberOf(address)) != shm.AddressOf(shm.HostName)
}

// remoteOf returns the node and the port to which a TCP connection leads. A port of the loopback address may be
// forwarded to another node. ok is false if the connection stays within the guest.
func (s *stack) remoteOf(to endpoint) (address, port uint32, ok bool) {
	if !s.isLocal(to.addr()) {
		return numberOf(to.addr()), to.Port, true
	}
	for _, server := range s.m.config.Forwarded {
		if to.addr().IsLoopback() && server.LocalPort == uint64(to.Port) {
			return uint32(server.Address), uint32(server.Port), true
		}
	}
	return 0, 0, false
}

// covers reports whether the socket is bound to the address, or to a wildcard address that includes it.
func (k *socket) covers(address netip.Addr) bool {
	switch own := k.localEnd.addr(); {
	case !own.IsUnspecified():
		return own == address
	case own.Is4():
		return address.Is4()
	}
	return address.Is6() || k.options[onlyIPv6] == 0
}

// blocks reports whether k prevents another socket from binding an address with the same port. A dual-stack socket
// keeps 0.0.0.0 taken even after it connects to an IPv6 address.
func (k *socket) blocks(address netip.Addr) bool {
	return k.covers(address) || address == netip.IPv4Unspecified() && k.options[onlyIPv6] == 0
}

// sharesPort reports whether other is a second socket of k's protocol that holds port.
func (k *socket) sharesPort(other *socket, port uint32) bool {
	return other != k && other.protocol == k.protocol && other.localEnd.Port == port && other.holdsPort()
}

func (k *socket) holdsPort() bool { return k.localEnd.Port != 0 && !k.releasedPort }

// collides reports whether the address of a socket is taken.
func (s *stack) collides(k *socket) bool {
	for _, other := range s.sockets {
		switch a, b := &k.options, &other.options; {
		case !k.sharesPort(other, k.localEnd.Port), a[reusesPort] != 0 && b[reusesPort] != 0:
		case a[reusesAddress] != 0 && b[reusesAddress] != 0 && other.state != listening:
		case k.blocks(other.localEnd.addr()), other.blocks(k.localEnd.addr()):
			return true
		}
	}
	return false
}

// ensurePort assigns a free port to a socket that has no port.
func (s *stack) ensurePort(k *socket) {
	if k.releasedPort {
		k.localEnd.Port, k.releasedPort = 0, false
	}
	for k.localEnd.Port == 0 { // The loop ends, because there are more ports than sockets.
		k.localEnd.Port = firstEphemeral + s.portsTried%ephemeralPorts
		s.portsTried++
		for _, other := range s.sockets {
			if k.sharesPort(other, k.localEnd.Port) {
				k.localEnd.Port = 0
				break
			}
		}
	}
}

func (s *stack) bind(k *socket, to endpoint) unix.Errno {
	address := to.addr()
	switch {
	case k.isIPv6 && address.Is4() && k.options[onlyIPv6] != 0:
		return unix.EINVAL
	case !address.IsUnspecified() && !s.isLocal(address):
		return unix.EADDRNOTAVAIL
	case k.holdsPort() || k.state != unconnected && k.state != ended:
		return unix.EINVAL
	}
	oldPort, wasOnlyIPv6 := k.localEnd.Port, k.options[onlyIPv6]
	k.localEnd = to
	if address.Is6() && !address.IsUnspecified() {
		k.options[onlyIPv6] = 1
	}
	if to.Port != 0 && s.collides(k) {
		k.localEnd, k.options[onlyIPv6] = endpointOf(k.wildcard(), oldPort), wasOnlyIPv6
		return unix.EADDRINUSE
	}
	k.releasedPort = false
	s.ensurePort(k)
	k.boundAddress, k.boundPort = !address.IsUnspecified(), to.Port != 0
	return 0
}

// unbind gives up the parts of a socket's address that were assigned automatically, and not by a call of bind.
func (k *socket) unbind() {
	if !k.boundAddress {
		k.localEnd.Address = k.wildcard().As16()
	}
	switch {
	case k.boundPort:
	case k.protocol != tcp:
		k.localEnd.Port = 0
	case k.state == listening: // A connection has released its port when it ended.
		k.releasedPort = true
	}
}

func (k *socket) wildcard() netip.Addr {
	if k.isIPv6 {
		return netip.IPv6Unspecified()
	}
	return netip.IPv4Unspecified()
}

// route returns the source and destination of a packet that k, which must have a port, sends to wanted. It refuses
// destinations outside the cluster.
func (s *stack) route(k *socket, wanted endpoint) (from, to endpoint, err unix.Errno) {
	source, target := k.localEnd.addr(), wanted.addr()
	switch {
	case !target.IsUnspecified():
	case target.Is4() && source.Is4() && !source.IsUnspecified():
		target = source
	case target.Is4() || source.Is4():
		target = loopback4
	default:
		target = netip.IPv6Loopback()
	}
	if target.Is4() && source.Is6() { // a dual-stack socket, which may have connected to an IPv6 address before
		source = netip.IPv4Unspecified()
	}
	switch {
	case target.Is4() && k.options[onlyIPv6] != 0:
		return from, to, unix.ENETUNREACH
	case target.Is6() && source.Is4():
		return from, to, unix.EAFNOSUPPORT
	case !s.isLocal(target) && !s.isNode(target):
		s.refuse(map[protocol]string{tcp: "tcp ", udp: "udp "}[k.protocol] + wanted.String())
		return from, to, unix.ENETUNREACH
	case !s.isLocal(target) && source.IsLoopback():
		return from, to, unix.EINVAL
	case !source.IsUnspecified():
	case target.Is6():
		source = target
	case target.IsLoopback():
		source = loopback4
	default:
		source = s.address
	}
	return endpointOf(source, k.localEnd.Port), endpointOf(target, wanted.Port), 0
}

// rank says how well a socket fits what is sent from one address to another: 0 if it does not receive it.
func (k *socket) rank(p protocol, from, to endpoint) int {
	switch {
	case k.protocol != p, k.localEnd.Port != to.Port, k.localEnd.Port == 0, !k.covers(to.addr()):
		return 0
	case p == tcp && k.state != listening, k.state == connected && k.peer != from:
		return 0
	case k.state == connected:
		return 4
	case !k.localEnd.addr().IsUnspecified():
		return 3
	case !k.isIPv6:
		return 2
	}
	return 1
}

// find returns the socket that receives what is sent to an address, or nil. If several sockets share the address, the
// sender's port selects among them, as it does on a node that runs a Go program.
func (s *stack) find(p protocol, from, to endpoint) *socket {
	var found []*socket
	best := 1
	for _, k := range s.sockets {
		if rank := k.rank(p, from, to); rank > best {
			found, best = append(found[:0], k), rank
		} else if rank == best {
			found = append(found, k)
		}
	}
	if len(found) == 0 {
		return nil
	}
	return found[int(from.Port)%len(found)]
}
