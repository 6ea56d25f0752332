// Added to package net by windtunnel: binding addresses to simulated, in-memory sockets, and dialing them.

package net

import (
	"context"
	"internal/poll"
	"os"
	"slices"
	"sync"
	"syscall"
)

// memoryNetwork has the listeners and datagram sockets by port, such as "tcp:80". A port keeps an empty entry after its
// last socket is closed, so that it is not taken for a port of another process.
var memoryNetwork = struct {
	sync.Mutex
	port  int // the latest port that was given out; it keeps counting beyond memoryLastPort
	bound map[string][]*netFD
}{port: memoryFirstPort, bound: map[string][]*netFD{}}

const memoryLastPort = 65535

// memoryNextPort returns a port for a socket that has asked for none. The caller locks memoryNetwork.
func memoryNextPort() int {
	memoryNetwork.port++
	return memoryFirstPort + 1 + (memoryNetwork.port-memoryFirstPort-1)%(memoryLastPort-memoryFirstPort)
}

// memoryBound returns the open sockets that are bound to a port, such as "tcp:80". memoryNetwork is locked.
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
	return memoryIsWildcard(ip) || ip.IsLoopback() || memoryIsEthernet(ip)
}

// memoryLeavesToKernel reports whether an address is on loopback, in a run that uses real sockets for loopback.
func memoryLeavesToKernel(ip IP) bool {
	return (memoryIsWildcard(ip) || ip.IsLoopback()) && seededRealSockets()
}

// memoryRefuse reports that the run does not allow a connection, and returns the error for it.
func memoryRefuse(network, address string, reason syscall.Errno) error {
	seededNote("refused " + network + " " + address)
	return os.NewSyscallError("connect", memoryRefusal{reason})
}

// memoryRefusal is an Errno that comes from a restriction of the run, and not from the kernel.
type memoryRefusal struct{ syscall.Errno }

const memoryRefusedBy = " (by windtunnel test; --outside allows it)"

func (e memoryRefusal) Error() string { return e.Errno.Error() + memoryRefusedBy }
func (e memoryRefusal) Unwrap() error { return e.Errno }

// memoryServes reports whether an address is served in memory, and locks memoryNetwork if so. For an address that the
// run does not allow, it returns true and an error, and takes no lock.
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

// memoryIP returns the address to which a socket is bound.
func (fd *netFD) memoryIP() IP { return memoryEndOf(fd.laddr).ip }

//go:norace
func (fd *netFD) memoryOnlyIPv6() bool {
	return fd.memory.in.options.onlyIPv6 != 0 || fd.memory.in.boundToIPv6
}

// memoryCovers reports whether a socket is bound to an address, or to the wildcard of that address's family.
func (fd *netFD) memoryCovers(ip IP) bool {
	switch own := fd.memoryIP(); {
	case !own.IsUnspecified():
		return own.Equal(ip)
	case memoryIs6(own):
		return memoryIs6(ip) || !fd.memoryOnlyIPv6()
	}
	return !memoryIs6(ip) || seededFirstModel() // 0.0.0.0 covers IPv6 in replays of first-version failure files.
}

// memoryRank says how well a socket matches a packet from one address to another. It is 0 if it does not match.
func (fd *netFD) memoryRank(from memoryEnd, to IP) int {
	switch {
	case fd.memory.in.idle, !fd.memoryCovers(to), fd.raddr != nil && !memoryEndOf(fd.raddr).equal(from):
		return 0
	case fd.memoryIP().IsUnspecified():
		return 1
	case fd.raddr == nil:
		return 2
	}
	return 3
}

// memoryFind returns the socket that receives what is sent to an address, or nil. The sender's port selects one of
// several sockets that share the address. memoryNetwork is locked.
func memoryFind(protocol string, from, to memoryEnd) *netFD {
	var found []*netFD
	best := 1
	for _, fd := range memoryBound(memoryKey(protocol, to.port)) {
		if rank := fd.memoryRank(from, to.ip); rank > best {
			found, best = []*netFD{fd}, rank
		} else if rank == best {
			found = append(found, fd)
		}
	}
	if len(found) == 0 {
		return nil
	}
	return found[from.port%len(found)]
}

// memoryOther reports whether another process listens on a port (false on a node). The caller locks memoryNetwork.
func memoryOther(network string, port int) bool {
	_, own := memoryNetwork.bound[memoryKey(network, port)]
	if own || port > memoryFirstPort && port <= memoryNetwork.port || seededAddress() != 0 {
		return false
	}
	return memoryIsRealPort(network, port)
}

// memoryBind gives a socket its address, with a free port in place of 0. memoryNetwork is locked.
func (fd *netFD) memoryBind(address memoryEnd) error {
	protocol, unbound := fd.laddr.Network(), fd.laddr
	if address.port < 0 || address.port > memoryLastPort {
		return syscall.EINVAL
	}
	for tries := memoryLastPort - memoryFirstPort; address.port == 0 && tries > 0; tries-- {
		if next := memoryNextPort(); len(memoryBound(memoryKey(protocol, next))) == 0 {
			address.port = next
		}
	}
	key := memoryKey(protocol, address.port)
	fd.laddr = address.addr(fd.sotype, fd.family)
	if address.port == 0 || slices.ContainsFunc(memoryBound(key), fd.memoryCollides) {
		fd.laddr = unbound
		return syscall.EADDRINUSE
	}
	fd.memory.key, fd.memory.in.boundToIPv6 = key, memoryIsOne6(address.ip) // One6: a specific IPv6 address
	memoryNetwork.bound[key] = append(memoryNetwork.bound[key], fd)
	return nil
}

// memoryCollides reports whether a socket cannot share its port with another socket.
func (fd *netFD) memoryCollides(other *netFD) bool {
	a, b := fd.memory.getOptions(), other.memory.getOptions()
	listens := other.sotype == syscall.SOCK_STREAM && !other.memory.in.idle
	if fd.memory.in == other.memory.in || a.reusePort != 0 && b.reusePort != 0 ||
		!listens && a.reuseAddress != 0 && b.reuseAddress != 0 {
		return false
	}
	return slices.ContainsFunc([]IP{fd.memoryIP(), other.memoryIP()}, func(ip IP) bool {
		return fd.memoryCovers(ip) && other.memoryCovers(ip)
	})
}

// bind opens a listener or a datagram socket. memoryNetwork is locked.
func (p memoryPlan) bind() (*netFD, error) {
	fd := newMemoryFD(p.kind, p.network, memoryEnd{}.addr(p.kind, p.family), nil, &memorySocket{in: newMemoryQueue()})
	fd.family, fd.memory.in.options = p.family, p.options
	return fd, os.NewSyscallError("bind", fd.memoryBind(p.local))
}

func newMemoryFD(kind int, network string, local, remote Addr, s *memorySocket) *netFD {
	family := syscall.AF_INET
	s.in.options = memoryDefaults()
	_, s.unix = local.(*UnixAddr)
	if s.unix {
		family = syscall.AF_UNIX
	}
	return &netFD{
		pfd: poll.FD{Sysfd: memoryNoSocket}, family: family, sotype: kind, net: network,
		laddr: local, raddr: remote, memory: s, isConnected: remote != nil,
	}
}

func memoryListen(network string, local *TCPAddr, setup memorySetup) (fd *netFD, err error, ok bool) {
	own := memoryEndOf(local)
	if memoryLeavesToKernel(own.ip) {
		return nil, nil, false
	}
	plan, err := setup.plan(syscall.SOCK_STREAM, network, own, memoryEnd{}, true)
	if err != nil {
		return nil, err, true
	}
	if localServerAt(own) != nil { // a simulated server, such as a database, has this address
		return nil, os.NewSyscallError("bind", syscall.EADDRINUSE), true
	}
	if ok, err = memoryServes("tcp", own.ip, own.port); err != nil || !ok {
		return nil, err, ok
	}
	defer memoryNetwork.Unlock()
	fd, err = plan.bind()
	return fd, err, true
}

func memoryDial(
	ctx context.Context, network string, local, remote *TCPAddr, setup memorySetup,
) (fd *netFD, err error, ok bool) {
	if memoryLeavesToKernel(remote.IP) {
		return nil, nil, false
	}
	plan, err := setup.plan(syscall.SOCK_STREAM, network, memoryEndOf(local), memoryEndOf(remote), false)
	switch server := localServerAt(plan.remote); {
	case err != nil:
		return nil, err, true
	case server != nil:
		fd, err = localDial(ctx, plan, server)
		ok = true
	case nodeIsOther(remote.IP):
		fd, err = nodeDial(ctx, plan)
		ok = true
	default:
		fd, err, ok = memoryDialLocal(ctx, plan, remote)
	}
	if fd != nil {
		err = fd.memory.setOptions(func(o *memoryOptions) { *o = plan.options })
	}
	return fd, err, ok
}

func memoryDialLocal(ctx context.Context, p memoryPlan, remote *TCPAddr) (fd *netFD, err error, ok bool) {
	if ok, err = memoryServes("tcp", remote.IP, remote.Port); err != nil || !ok {
		return nil, err, ok
	}
	defer memoryNetwork.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, mapErr(err), true
	}
	client, server := p.local, p.remote
	client.ip, server.ip = memoryRoute(client.ip, server.ip)
	onlyIPv6 := p.options.onlyIPv6 != 0 || memoryIsOne6(p.local.ip)
	if err := memoryRouteError(onlyIPv6, p.local.ip, server.ip); err != nil {
		return nil, os.NewSyscallError("connect", err), true
	}
	listener := memoryFind("tcp", memoryEnd{client.ip, memoryNetwork.port}, server)
	if listener == nil {
		seededSeeks(remote.Port) // records that the test has dialed a port without a listener
	}
	switch {
	case listener != nil:
	case !memoryOther("tcp", remote.Port):
		return nil, os.NewSyscallError("connect", syscall.ECONNREFUSED), true
	case seededAllowsOutside():
		return nil, nil, false
	default:
		return nil, memoryRefuse("tcp", remote.String(), syscall.ECONNREFUSED), true
	}
	if client.port == 0 {
		client.port = memoryNextPort()
	}
	toServer, toClient := newMemoryQueue(), newMemoryQueue()
	listener.memory.connect(newMemoryConnection(listener.net, listener.family, server, client, toServer, toClient))
	return newMemoryConnection(p.network, p.family, client, server, toClient, toServer), nil, true
}

// newMemoryConnection returns one side of a TCP connection, with the addresses of a family.
func newMemoryConnection(network string, family int, local, remote memoryEnd, in, out *memoryQueue) *netFD {
	const kind = syscall.SOCK_STREAM
	s := &memorySocket{in: in, out: out}
	return newMemoryFD(kind, network, local.addr(kind, family), remote.addr(kind, family), s)
}

// connect adds a connection to a listener's backlog. The connection is reset if the listener was closed meanwhile.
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

func memoryNumber(n int) string { // formats n in decimal
	if n < 10 {
		return string(rune('0' + n))
	}
	return memoryNumber(n/10) + string(rune('0'+n%10))
}
