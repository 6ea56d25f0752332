// Added to package net by windtunnel: addresses as Linux chooses and shows them.

package net

import (
	"slices"
	"syscall"
)

// memoryEnd is the address and port of one end of an in-memory socket. An IPv4 address may have 4 or 16 bytes.
type memoryEnd struct {
	ip   IP
	port int
}

// memoryEndOf converts a *TCPAddr, a *UDPAddr or a syscall.Sockaddr. It returns the zero value for nil.
func memoryEndOf(address any) memoryEnd {
	switch a := address.(type) {
	case *TCPAddr:
		if a != nil {
			return memoryEnd{a.IP, a.Port}
		}
	case *UDPAddr:
		if a != nil {
			return memoryEnd{a.IP, a.Port}
		}
	case *syscall.SockaddrInet4:
		if a != nil {
			return memoryEnd{slices.Clone(a.Addr[:]), a.Port}
		}
	case *syscall.SockaddrInet6:
		if a != nil {
			return memoryEnd{slices.Clone(a.Addr[:]), a.Port}
		}
	}
	return memoryEnd{}
}

func (e memoryEnd) equal(other memoryEnd) bool { return e.port == other.port && e.ip.Equal(other.ip) }

// in returns the address in the form that a socket of the given address family has.
func (e memoryEnd) in(family int) memoryEnd {
	switch {
	case family == syscall.AF_INET && len(e.ip) == 0:
		e.ip = make(IP, IPv4len)
	case family == syscall.AF_INET:
		e.ip = slices.Clone(e.ip.To4())
	case len(e.ip) == 0:
		e.ip = make(IP, IPv6len)
	default:
		e.ip = slices.Clone(e.ip.To16())
	}
	return e
}

// addr returns the address as the Addr of a socket with the given type and address family.
func (e memoryEnd) addr(kind, family int) Addr {
	e = e.in(family)
	if kind == syscall.SOCK_DGRAM {
		return &UDPAddr{IP: e.ip, Port: e.port}
	}
	return &TCPAddr{IP: e.ip, Port: e.port}
}

// checked returns the address that package net gives the kernel for a socket of a family, or its error.
func (e memoryEnd) checked(family int) (memoryEnd, error) {
	address, err := ipToSockaddr(family, e.ip, e.port, "")
	return memoryEndOf(address), err
}

func memoryIsWildcard(ip IP) bool { return len(ip) == 0 || ip.IsUnspecified() }
func memoryIs6(ip IP) bool        { return len(ip) > 0 && ip.To4() == nil }
func memoryIsOne6(ip IP) bool     { return memoryIs6(ip) && !ip.IsUnspecified() } // a specific IPv6 address

// memoryFamily returns a socket's family on a dual-stack machine. seededFirstModel means a replay of an early release.
func memoryFamily(network string, local, remote IP, listens bool) int {
	switch version := network[len(network)-1]; {
	case version == '4':
		return syscall.AF_INET
	case version == '6', memoryIs6(local), memoryIs6(remote):
		return syscall.AF_INET6
	case listens && (len(local) == 0 || local.IsUnspecified() && !seededFirstModel()):
		return syscall.AF_INET6
	}
	return syscall.AF_INET
}

// memoryRoute returns the source and the destination of the packets that a socket sends from the address local to the
// address remote. Either argument may be a wildcard.
func memoryRoute(local, remote IP) (from, to IP) {
	from, to = local, remote
	switch {
	case !memoryIsWildcard(remote):
	case !memoryIs6(remote) && !memoryIs6(local) && !memoryIsWildcard(local):
		to = local
	case memoryIs6(remote) && local.To4() == nil && !seededFirstModel():
		to = IPv6loopback
	default:
		to = IPv4(127, 0, 0, 1)
	}
	switch {
	case !memoryIsWildcard(local) && memoryIs6(local) == memoryIs6(to):
	case memoryIs6(to):
		from = IPv6loopback
	case nodeAddress(to) != 0, memoryIsEthernet(to): // to is a node of the cluster, or the simulated eth0
		from = nodeIP(uint64(seededEthernet()))
	default:
		from = IPv4(127, 0, 0, 1)
	}
	return from, to
}

// memoryRouteError returns why a socket cannot send to an address of the other family, or nil.
func memoryRouteError(onlyIPv6 bool, local, to IP) error {
	switch {
	case onlyIPv6 && !memoryIs6(to):
		return syscall.ENETUNREACH
	case memoryIs6(to) && local.To4() != nil:
		return syscall.EAFNOSUPPORT
	}
	return nil
}
