// Added to package net by windtunnel: which socket in memory has an address, and how others connect to it.

package net

import (
	"context"
	"internal/bytealg"
	"internal/poll"
	"os"
	"sync"
	"syscall"
)

// memoryNetwork has the listeners and datagram sockets by address: "tcp127.0.0.1:80", "udp:53". When one is closed, the
// address stays there without a socket: no other process has it.
var memoryNetwork = struct {
	sync.Mutex
	port  int
	bound map[string]*netFD
}{port: memoryFirstPort, bound: map[string]*netFD{}}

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

// memoryKey names a socket in memoryNetwork. Without an IP address, it is for all of them.
func memoryKey(network string, ip IP, port int) string {
	if ip == nil || ip.IsUnspecified() {
		return network + ":" + memoryNumber(port)
	}
	return network + ip.String() + ":" + memoryNumber(port)
}

// memoryFind returns who receives what is sent to an address. memoryNetwork is locked.
func memoryFind(network string, ip IP, port int) *netFD {
	if ip == nil || ip.IsUnspecified() {
		ip = IPv4(127, 0, 0, 1)
	}
	if fd := memoryNetwork.bound[memoryKey(network, ip, port)]; fd != nil {
		return fd
	}
	return memoryNetwork.bound[memoryKey(network, nil, port)]
}

// memoryOther reports whether another process listens on a port of this machine. memoryNetwork is locked.
func memoryOther(network string, ip IP, port int) bool {
	_, own := memoryNetwork.bound[memoryKey(network, ip, port)]
	_, ownOfAll := memoryNetwork.bound[memoryKey(network, nil, port)]
	if own || ownOfAll || port > memoryFirstPort && port <= memoryNetwork.port || seededAddress() != 0 {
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

// memoryBind gives a socket its address. A port of 0 is replaced by a free one. memoryNetwork is locked.
func memoryBind(network string, ip IP, port *int) (string, error) {
	for *port == 0 {
		memoryNetwork.port++
		if memoryFind(network, ip, memoryNetwork.port) == nil {
			*port = memoryNetwork.port
		}
	}
	key := memoryKey(network, ip, *port)
	if memoryNetwork.bound[key] != nil || memoryNetwork.bound[memoryKey(network, nil, *port)] != nil {
		return "", os.NewSyscallError("bind", syscall.EADDRINUSE)
	}
	return key, nil
}

func newMemoryFD(kind int, network string, local, remote Addr, s *memorySocket) *netFD {
	family := syscall.AF_INET
	_, s.unix = local.(*UnixAddr)
	if s.unix {
		family = syscall.AF_UNIX
	}
	return &netFD{
		pfd: poll.FD{Sysfd: -1}, family: family, sotype: kind, net: network,
		laddr: local, raddr: remote, memory: s, isConnected: remote != nil,
	}
}

func memoryListen(network string, local *TCPAddr) (fd *netFD, err error, ok bool) {
	address := TCPAddr{}
	if local != nil {
		address = *local
	}
	if ok, err = memoryServes("tcp", address.IP, address.Port); err != nil || !ok {
		return nil, err, ok
	}
	defer memoryNetwork.Unlock()
	if address.IP == nil {
		address.IP = IPv6unspecified
	}
	key, err := memoryBind("tcp", address.IP, &address.Port)
	if err != nil {
		return nil, err, true
	}
	fd = newMemoryFD(syscall.SOCK_STREAM, network, &address, nil, &memorySocket{in: newMemoryQueue(), key: key})
	memoryNetwork.bound[key] = fd
	return fd, nil, true
}

func memoryDial(ctx context.Context, network string, local, remote *TCPAddr) (fd *netFD, err error, ok bool) {
	if nodeIsOther(remote.IP) {
		fd, err = nodeDial(ctx, network, local, remote)
		return fd, err, true
	}
	if ok, err = memoryServes("tcp", remote.IP, remote.Port); err != nil || !ok {
		return nil, err, ok
	}
	defer memoryNetwork.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, mapErr(err), true
	}
	listener := memoryFind("tcp", remote.IP, remote.Port)
	switch {
	case listener != nil:
	case !memoryOther("tcp", remote.IP, remote.Port):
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
		memoryNetwork.port++
		client.Port = memoryNetwork.port
	}
	return memoryConnect(listener, network, client, server), nil, true
}

// memoryConnect adds a connection to those that a listener accepts, and returns the client's side.
func memoryConnect(listener *netFD, network string, client, server Addr) *netFD {
	toServer, toClient := newMemoryQueue(), newMemoryQueue()
	accepted := newMemoryFD(syscall.SOCK_STREAM, network, server, client, &memorySocket{in: toServer, out: toClient})
	listener.memory.in.connect(accepted)
	return newMemoryFD(syscall.SOCK_STREAM, network, client, server, &memorySocket{in: toClient, out: toServer})
}

// connect adds a connection to those that a listener accepts.
func (q *memoryQueue) connect(accepted *netFD) {
	q.mu.Lock()
	q.connections = append(q.connections, accepted)
	q.mu.Unlock()
	q.changed.Broadcast()
}

func memoryNumber(n int) string {
	if n < 10 {
		return string(rune('0' + n))
	}
	return memoryNumber(n/10) + string(rune('0'+n%10))
}
