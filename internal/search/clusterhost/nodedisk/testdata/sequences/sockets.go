package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// socket is what all listeners and connections of package net have.
type socket interface {
	io.Closer
	syscall.Conn
	SetDeadline(time.Time) error
}

var (
	sockets   []socket // of this sequence, also closed ones
	others    []io.Closer
	shared    map[string]bool // the ports of sockets that let others have them, too
	firstPort = 2000          // a sequence has this one and the next: the kernel may still remember earlier ones
	unixNames = []string{"s0", "s1", "@s2"}
)

var socketSteps = slices.Concat([]step{
	{"net.Listen", 2, func(c *call) string {
		config, reuses := c.listenConfig(unix.SO_REUSEPORT)
		l, err := config.Listen(context.Background(), one(c, "tcp", "tcp4", "tcp6"), c.hostAndPort())
		return bound(l, reuses, err)
	}},
	{"unix.Socket", 3, ownSocket},
	onSocket("File", 2, copySocket),
	onSocket("Close", 5, func(_ *call, s socket) string { return result(s.Close()) }),
	onSocket("unix.Getsockname", 1, func(_ *call, s socket) string {
		if !hasDescriptor(s) {
			return skipped
		}
		return control(s, func(fd int) string { return name(unix.Getsockname(fd)) + " " + name(unix.Getpeername(fd)) })
	}),
}, streamSteps, datagramSteps)

// prepareNetwork brings up loopback in a new network namespace.
func prepareNetwork() {
	if !natively {
		return
	}
	s, request := must(unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)), must(unix.NewIfreq("lo"))
	request.SetUint16(unix.IFF_UP)
	check(unix.IoctlIfreq(s, unix.SIOCSIFFLAGS, request))
}

func beginSockets(sequence) {
	written, sockets, others, shared, unixDatagrams = 0, nil, nil, map[string]bool{}, 0
	firstPort += 2
}

func endSockets(sequence) {
	for _, s := range sockets {
		s.Close() // it may be closed
	}
	for _, other := range others {
		other.Close()
	}
	for _, name := range unixNames {
		os.Remove(name) // it may not exist
	}
}

func is[T any](s any) bool {
	_, ok := s.(T)
	return ok
}

// hasDescriptor reports whether a node simulates all system calls on a socket.
func hasDescriptor(s any) bool { return is[*net.UDPConn](s) || is[*net.TCPListener](s) }

// pick takes the next argument: a socket of a type.
func pick[T any](c *call) (s T, ok bool) {
	var fitting []int
	for i, s := range slices.Backward(sockets) {
		if is[T](s) {
			fitting = append(fitting, i)
		}
	}
	if len(fitting) == 0 {
		return s, false
	}
	return sockets[one(c, fitting...)].(T), true
}

func onSocket[T any](name string, weight int, run func(*call, T) string) step {
	return step{name, weight, func(c *call) string {
		s, ok := pick[T](c)
		if !ok {
			return skipped
		}
		return run(c, s)
	}}
}

func localAddr(s any) net.Addr {
	if l, ok := s.(net.Listener); ok {
		return l.Addr()
	}
	return s.(net.Conn).LocalAddr()
}

// added keeps a new socket, and describes it.
func added(s any, err error) string {
	if err != nil {
		return result(err)
	}
	sockets = append(sockets, s.(socket))
	text := fmt.Sprintf("socket %d at %s", len(sockets)-1, address(localAddr(s)))
	if conn, ok := s.(net.Conn); ok {
		text += " to " + address(conn.RemoteAddr())
	}
	return text + " ok"
}

// bound is added for a socket that may share its port. The kernel chooses among those at random, so only the first one
// stays open.
func bound(s any, reuses bool, err error) string {
	text := added(s, err)
	if err == nil && reuses {
		port := fmt.Sprint(localAddr(s).Network(), addrPort(localAddr(s)).Port())
		if shared[port] {
			check(s.(socket).Close())
		}
		shared[port] = true
	}
	return text
}

func addrPort(a net.Addr) netip.AddrPort {
	return a.(interface{ AddrPort() netip.AddrPort }).AddrPort()
}

// address shows an address without the number of its port.
func address(a net.Addr) string {
	switch a := a.(type) {
	case nil:
		return "nothing"
	case *net.UnixAddr:
		return fmt.Sprintf("%q", a)
	}
	return showPort(addrPort(a))
}

func showPort(a netip.AddrPort) string {
	switch port := int(a.Port()); port {
	case 0:
		return a.String()
	case firstPort, firstPort + 1:
		return fmt.Sprintf("%s:P%d", a.Addr(), port-firstPort)
	}
	return a.Addr().String() + ":*"
}

func name(a unix.Sockaddr, err error) string {
	switch a := a.(type) {
	case *unix.SockaddrInet4:
		return results(showPort(netip.AddrPortFrom(netip.AddrFrom4(a.Addr), uint16(a.Port))), err)
	case *unix.SockaddrInet6:
		return results(showPort(netip.AddrPortFrom(netip.AddrFrom16(a.Addr), uint16(a.Port))), err)
	}
	return result(err)
}

func sockaddr(family int, a netip.AddrPort) unix.Sockaddr {
	if family == unix.AF_INET && a.Addr().Is4() {
		return &unix.SockaddrInet4{Addr: a.Addr().As4(), Port: int(a.Port())}
	}
	return &unix.SockaddrInet6{Addr: a.Addr().As16(), Port: int(a.Port())}
}

// ip takes the next argument: an address of loopback, or a wildcard.
func (c *call) ip() netip.Addr {
	return netip.MustParseAddr(one(c, "127.0.0.1", "127.0.0.1", "0.0.0.0", "::", "::1", "127.0.0.2"))
}

// local takes an address to bind to.
func (c *call) local() netip.AddrPort {
	ip, port := c.ip(), one(c, 0, 0, 1, -1)
	if port < 0 {
		return netip.AddrPortFrom(ip, 0)
	}
	return netip.AddrPortFrom(ip, uint16(firstPort+port))
}

func (c *call) hostAndPort() string {
	a := c.local()
	if one(c, "", "", "without host") != "" {
		return fmt.Sprint(":", a.Port())
	}
	return a.String()
}

// remote takes an address to send to, with the port of a socket of a type if there is one.
func remote[T any](c *call) netip.AddrPort {
	ip, port := c.ip(), uint16(firstPort)
	if s, ok := pick[T](c); ok {
		port = addrPort(localAddr(s)).Port()
	}
	return netip.AddrPortFrom(ip, port)
}

// listenConfig takes the next argument: whether an option is set by which sockets share a port.
func (c *call) listenConfig(option int) (config net.ListenConfig, reuses bool) {
	reuses = one(c, false, false, true)
	config.Control = func(network, _ string, raw syscall.RawConn) error {
		c.show(network)
		return raw.Control(func(fd uintptr) { setOption(int(fd), unix.SOL_SOCKET, option, reuses) })
	}
	config.SetMultipathTCP(false) // it would try twice
	return config, reuses
}

func setOption(fd, level, option int, on bool) {
	if on {
		check(unix.SetsockoptInt(fd, level, option, 1))
	}
}

// ownSocket makes a TCP listener or a UDP socket by system calls.
func ownSocket(c *call) string {
	family, kind := one(c, unix.AF_INET, unix.AF_INET6), one(c, unix.SOCK_STREAM, unix.SOCK_DGRAM)
	s := must(unix.Socket(family, kind|one(c, 0, unix.SOCK_NONBLOCK), 0))
	file := os.NewFile(uintptr(s), "socket")
	defer file.Close()
	reuses := one(c, false, false, true)
	setOption(s, unix.SOL_SOCKET, unix.SO_REUSEADDR, kind == unix.SOCK_STREAM) // a node has no TIME_WAIT
	setOption(s, unix.SOL_SOCKET, unix.SO_REUSEPORT, reuses)
	setOption(s, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, one(c, false, false, true) && family == unix.AF_INET6)
	if err := unix.Bind(s, sockaddr(family, c.local())); err != nil {
		return "bind " + result(err)
	}
	c.show(name(unix.Getsockname(s)))
	if kind == unix.SOCK_STREAM {
		check(syscall.Listen(s, 128))
		l, err := net.FileListener(file)
		return bound(l, reuses, err)
	}
	if one(c, "", "", "connect") != "" {
		c.show(result(unix.Connect(s, sockaddr(family, remote[*net.UDPConn](c)))))
	}
	conn, err := net.FilePacketConn(file)
	return bound(conn, reuses, err)
}

// copySocket makes another socket from the file of one. The file may stay open.
func copySocket(c *call, s interface{ File() (*os.File, error) }) string {
	if !hasDescriptor(s) {
		return skipped
	}
	file, err := s.File()
	if err != nil {
		return result(err)
	}
	if one(c, "", "keep") != "" {
		others = append(others, file)
	} else {
		defer file.Close()
	}
	if is[*net.TCPListener](s) {
		return added(net.FileListener(file))
	}
	return added(net.FileConn(file))
}

// control calls f with the descriptor of a socket.
func control(s socket, f func(fd int) string) (text string) {
	raw, err := s.SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) { text = f(int(fd)) })
	}
	if err != nil {
		return result(err)
	}
	return text
}

// receiving calls f, which reads or accepts. Only on a node does it wait for a timeout, which takes no real time.
func receiving(c *call, s socket, f func() string) string {
	isEmpty := func(fd int) string {
		for {
			if n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0); err != unix.EINTR {
				return results(n, err)
			}
		}
	}
	if !expire(c, s) && natively && control(s, isEmpty) == "0 ok" {
		return result(os.ErrDeadlineExceeded)
	}
	return f()
}

// expire takes the next argument: whether the deadline of a socket has passed.
func expire(c *call, s socket) (passed bool) {
	wait := one(c, time.Minute, time.Minute, time.Minute, time.Minute, time.Minute, time.Minute, -time.Second)
	s.SetDeadline(time.Now().Add(wait)) // it may be closed
	return wait < 0
}
