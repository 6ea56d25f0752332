// Added to package net by windtunnel: which socket in memory has an address, and how others connect to it.

package net

import (
	"context"
	"internal/bytealg"
	"internal/poll"
	"os"
	"slices"
	"sync"
	"syscall"
)

// memoryNetwork has the listeners and datagram sockets by port, such as "tcp:80". When all are closed, the port stays
// there without a socket: no other process has it.
var memoryNetwork = struct {
	sync.Mutex
	port  int // the latest one that was given out, counted on beyond memoryLastPort
	bound map[string][]*netFD
}{port: memoryFirstPort, bound: map[string][]*netFD{}}

const memoryLastPort = 65535

// memoryNextPort returns a port for a socket that has asked for none. memoryNetwork is locked.
func memoryNextPort() int {
	memoryNetwork.port++
	return memoryFirstPort + 1 + (memoryNetwork.port-memoryFirstPort-1)%(memoryLastPort-memoryFirstPort)
}

// memoryBound returns the open sockets with a key. memoryNetwork is locked.
func memoryBound(key string) []*netFD {
	all := slices.Clone(memoryNetwork.bound[key])
	return slices.DeleteFunc(all, func(fd *netFD) bool { return fd.memory.isClosed() })
}

// memoryUnbind forgets a socket that is closed. memoryNetwork is locked.
func memoryUnbind(s *memorySocket) {
	if s.key != "" {
		memoryNetwork.bound[s.key] = memoryBound(s.key)
	}
}

func memoryLocal(ip IP) bool {
	return ip == nil || ip.IsLoopback() || ip.IsUnspecified() || nodeIsSelf(ip)
}

// memoryRefuse reports that the run does not allow a connection, and returns the error for it.
func memoryRefuse(network, address string, reason syscall.Errno) error {
	seededNote("refused " + network + " " + address)
	return os.NewSyscallError("connect", memoryRefusal{reason})
}

// memoryRefusal is an error of the system for which the system is not the reason.
type memoryRefusal struct{ syscall.Errno }

const memoryRefusedBy = " (by windtunnel test; --outside allows it)"

func (e memoryRefusal) Error() string { return e.Errno.Error() + memoryRefusedBy }
func (e memoryRefusal) Unwrap() error { return e.Errno }

// memoryServes reports whether an address is served in memory, and locks memoryNetwork if so. The error is for an
// address that the run does not allow.
func memoryServes(network string, ip IP, port int) (bool, error) {
	if !seededInBubble() {
		return false, nil
	}
	if !memoryLocal(ip) {
		if seededAllowsOutside() {
			return false, nil
		}
		return true, memoryRefuse(network, JoinHostPort(ip.String(), memoryNumber(port)), syscall.ENETUNREACH)
	}
	memoryNetwork.Lock()
	return true, nil
}

func memoryKey(protocol string, port int) string { return protocol + ":" + memoryNumber(port) }

// memoryIP returns the address to which a socket is bound, and nil if that is all of them.
func (fd *netFD) memoryIP() (ip IP) {
	switch local := fd.laddr.(type) {
	case *TCPAddr:
		ip = local.IP
	case *UDPAddr:
		ip = local.IP
	}
	if ip.IsUnspecified() {
		return nil
	}
	return ip
}

// memoryCovers reports whether a socket is bound to an address, or to all of its family.
func (fd *netFD) memoryCovers(ip IP) bool {
	if own := fd.memoryIP(); own != nil {
		return own.Equal(ip)
	}
	family := fd.net[len(fd.net)-1]
	return family != '4' && family != '6' || family == '4' == (ip.To4() != nil)
}

// memoryFind returns who receives what is sent to an address. The sender's port selects one of several sockets that
// share it. memoryNetwork is locked.
func memoryFind(protocol string, ip IP, port, from int) *netFD {
	tried := []IP{ip}
	switch {
	case ip.Equal(IPv6unspecified):
		tried = []IP{IPv4(127, 0, 0, 1), IPv6loopback}
	case ip == nil || ip.IsUnspecified():
		tried = []IP{IPv4(127, 0, 0, 1)}
	}
	for _, ip := range tried {
		found := memoryBound(memoryKey(protocol, port))
		found = slices.DeleteFunc(found, func(fd *netFD) bool { return !fd.memoryCovers(ip) })
		if slices.ContainsFunc(found, func(fd *netFD) bool { return fd.memoryIP() != nil }) {
			found = slices.DeleteFunc(found, func(fd *netFD) bool { return fd.memoryIP() == nil })
		}
		if len(found) > 0 {
			return found[from%len(found)]
		}
	}
	return nil
}

// memoryOther reports whether another process listens on a port of this machine. memoryNetwork is locked.
func memoryOther(network string, port int) bool {
	_, own := memoryNetwork.bound[memoryKey(network, port)]
	if own || port > memoryFirstPort && port <= memoryNetwork.port || seededAddress() != 0 {
		return false
	}
	for _, name := range []string{"/proc/net/" + network, "/proc/net/" + network + "6"} {
		table, err := open(name)
		if err != nil {
			continue
		}
		defer table.close()
		for line, ok := table.readLine(); ok; line, ok = table.readLine() {
			const local, state, listens, unconnected = 1, 3, "0A", "07"
			fields := getFields(line)
			if len(fields) <= state || fields[state] != listens && fields[state] != unconnected {
				continue
			}
			address := fields[local]
			if n, _, ok := xtoi(address[bytealg.LastIndexByteString(address, ':')+1:]); ok && n == port {
				return true
			}
		}
	}
	return false
}

// memoryBind gives a socket its address, whose port is replaced by a free one if it is 0. memoryNetwork is locked.
func memoryBind(fd *netFD, port *int) error {
	protocol := fd.laddr.Network()
	for tries := memoryLastPort - memoryFirstPort; *port == 0 && tries > 0; tries-- {
		if next := memoryNextPort(); len(memoryBound(memoryKey(protocol, next))) == 0 {
			*port = next
		}
	}
	key := memoryKey(protocol, *port)
	if *port == 0 || slices.ContainsFunc(memoryBound(key), fd.memoryCollides) {
		return os.NewSyscallError("bind", syscall.EADDRINUSE)
	}
	fd.memory.key = key
	memoryNetwork.bound[key] = append(memoryNetwork.bound[key], fd)
	return nil
}

// memoryCollides reports whether two sockets cannot have the same port.
func (fd *netFD) memoryCollides(other *netFD) bool {
	a, b := fd.memory.getOptions(), other.memory.getOptions()
	if fd.memory.in == other.memory.in || a.reusePort != 0 && b.reusePort != 0 ||
		fd.sotype == syscall.SOCK_DGRAM && a.reuseAddress != 0 && b.reuseAddress != 0 {
		return false
	}
	return slices.ContainsFunc([]IP{fd.memoryIP(), other.memoryIP(), IPv4zero, IPv6unspecified}, func(ip IP) bool {
		return ip != nil && fd.memoryCovers(ip) && other.memoryCovers(ip)
	})
}

func newMemoryFD(kind int, network string, local, remote Addr, s *memorySocket) *netFD {
	family := syscall.AF_INET
	s.options = memoryDefaults()
	_, s.unix = local.(*UnixAddr)
	if s.unix {
		family = syscall.AF_UNIX
	}
	return &netFD{
		pfd: poll.FD{Sysfd: -1}, family: family, sotype: kind, net: network,
		laddr: local, raddr: remote, memory: s, isConnected: remote != nil,
	}
}

func memoryListen(network string, local *TCPAddr, setup memorySetup) (fd *netFD, err error, ok bool) {
	address := TCPAddr{}
	if local != nil {
		address = *local
	}
	options, err := setup.options(network, address.IP, &address)
	if err != nil {
		return nil, err, true
	}
	if ok, err = memoryServes("tcp", address.IP, address.Port); err != nil || !ok {
		return nil, err, ok
	}
	defer memoryNetwork.Unlock()
	switch {
	case address.IP == nil && network == "tcp4":
		address.IP = IPv4zero
	case address.IP == nil:
		address.IP = IPv6unspecified
	}
	fd = newMemoryFD(syscall.SOCK_STREAM, network, &address, nil, &memorySocket{in: newMemoryQueue()})
	fd.memory.options = options
	return fd, memoryBind(fd, &address.Port), true
}

func memoryDial(
	ctx context.Context, network string, local, remote *TCPAddr, setup memorySetup,
) (fd *netFD, err error, ok bool) {
	options, err := setup.options(network, remote.IP, remote)
	switch {
	case err != nil:
		return nil, err, true
	case nodeIsOther(remote.IP):
		fd, err = nodeDial(ctx, network, local, remote)
		ok = true
	default:
		fd, err, ok = memoryDialLocal(ctx, network, local, remote)
	}
	if fd != nil {
		err = fd.memory.setOptions(func(o *memoryOptions) { *o = options })
	}
	return fd, err, ok
}

func memoryDialLocal(ctx context.Context, network string, local, remote *TCPAddr) (fd *netFD, err error, ok bool) {
	if ok, err = memoryServes("tcp", remote.IP, remote.Port); err != nil || !ok {
		return nil, err, ok
	}
	defer memoryNetwork.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, mapErr(err), true
	}
	listener := memoryFind("tcp", remote.IP, remote.Port, memoryNetwork.port)
	switch {
	case listener != nil:
	case !memoryOther("tcp", remote.Port):
		return nil, os.NewSyscallError("connect", syscall.ECONNREFUSED), true
	case seededAllowsOutside():
		return nil, nil, false
	default:
		return nil, memoryRefuse("tcp", remote.String(), syscall.ECONNREFUSED), true
	}
	server := &TCPAddr{IP: remote.IP, Port: remote.Port, Zone: remote.Zone}
	if server.IP == nil || server.IP.IsUnspecified() {
		server.IP = IPv4(127, 0, 0, 1)
	}
	client := &TCPAddr{IP: server.IP}
	if local != nil && local.Port != 0 {
		client.Port = local.Port
	} else {
		client.Port = memoryNextPort()
	}
	return memoryConnect(listener, network, client, server), nil, true
}

// memoryConnect adds a connection to those that a listener accepts, and returns the client's side.
func memoryConnect(listener *netFD, network string, client, server Addr) *netFD {
	toServer, toClient := newMemoryQueue(), newMemoryQueue()
	accepted := newMemoryFD(syscall.SOCK_STREAM, network, server, client, &memorySocket{in: toServer, out: toClient})
	listener.memory.connect(accepted)
	return newMemoryFD(syscall.SOCK_STREAM, network, client, server, &memorySocket{in: toClient, out: toServer})
}

// connect adds a connection to those that a listener accepts. It is reset if the listener has been closed meanwhile.
func (s *memorySocket) connect(accepted *netFD) {
	q := s.in
	accepted.memory.setOptions(func(o *memoryOptions) { o.Timeouts = s.getOptions().Timeouts })
	q.mu.Lock()
	late := q.readerClosed
	if !late {
		q.connections = append(q.connections, accepted)
	}
	q.mu.Unlock()
	q.changed.Broadcast()
	if late {
		accepted.memory.reset()
		accepted.memory.closeRead()
		accepted.memory.closeWrite()
	}
}

func memoryNumber(n int) string {
	if n < 10 {
		return string(rune('0' + n))
	}
	return memoryNumber(n/10) + string(rune('0'+n%10))
}
