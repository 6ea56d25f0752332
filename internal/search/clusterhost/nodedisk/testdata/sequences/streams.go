package main

import (
	"net"
	"net/netip"
	"strings"
	"syscall"
)

// stream is a TCP connection, or one of unix sockets.
type stream interface {
	socket
	net.Conn
	CloseRead() error
	CloseWrite() error
}

type listener interface {
	socket
	net.Listener
}

var streamSteps = []step{
	{"connect and accept", 4, func(c *call) string {
		network, name := one(c, "tcp", "tcp", "unix"), "127.0.0.1:0"
		if network == "unix" {
			name = "@pair"
		}
		l := must(net.Listen(network, name))
		defer l.Close()
		return added(net.Dial(network, l.Addr().String())) + ", " + added(l.Accept())
	}},
	{"net.DialTCP", 4, func(c *call) string {
		var local *net.TCPAddr
		if one(c, "", "", "from") != "" {
			local = net.TCPAddrFromAddrPort(netip.AddrPortFrom(c.ip(), 0))
		}
		to := net.TCPAddrFromAddrPort(remote[*net.TCPListener](c))
		return added(net.DialTCP(one(c, "tcp", "tcp", "tcp", "tcp4", "tcp6"), local, to))
	}},
	{"listen on unix", 1, func(c *call) string { return added(net.Listen("unix", one(c, unixNames...))) }},
	{"dial unix", 2, func(c *call) string { return added(net.Dial("unix", one(c, unixNames...))) }},
	onSocket("Accept", 4, func(c *call, l listener) string {
		return receiving(c, l, func() string { return added(l.Accept()) })
	}),
	onStream("Write", 6, func(c *call, s stream) string {
		expire(c, s)
		return results(s.Write(data(one(c, 1, 0, 10, 1000))))
	}),
	onStream("Buffers.WriteTo", 1, func(c *call, s stream) string {
		expire(c, s)
		return results((&net.Buffers{data(3), data(one(c, 0, 10))}).WriteTo(s))
	}),
	onStream("Read", 6, func(c *call, s stream) string {
		b := make([]byte, one(c, 4096, 4096, 0, 5))
		read := func() string {
			n, err := s.Read(b)
			return results(digest(b[:n]), err)
		}
		if len(b) == 0 {
			expire(c, s)
			return read()
		}
		return receiving(c, s, read)
	}),
	onStream("syscall.Recvfrom", 2, func(c *call, s stream) string {
		b, flags := make([]byte, one(c, 4096, 5)), one(c, 0, syscall.MSG_PEEK)
		return raw(c, s, syscall.RawConn.Read, func(fd int) string {
			n, _, err := syscall.Recvfrom(fd, b, flags)
			return results(digest(b[:max(n, 0)]), err)
		})
	}),
	onStream("syscall.Write", 2, func(c *call, s stream) string {
		text := raw(c, s, syscall.RawConn.Write, func(fd int) string { return results(syscall.Write(fd, data(20))) })
		return strings.Replace(text, "ECONNRESET", "EPIPE", 1) // the stand-in on a node has only the latter
	}),
	onStream("CloseRead", 2, func(_ *call, s stream) string { return result(s.CloseRead()) }),
	onStream("CloseWrite", 2, func(_ *call, s stream) string { return result(s.CloseWrite()) }),
	onSocket("SetLinger", 1, func(c *call, s *net.TCPConn) string { return result(s.SetLinger(one(c, 0, 0, -1))) }),
	onSocket("SO_KEEPALIVE", 1, func(c *call, s *net.TCPConn) string {
		return result(s.SetKeepAlive(one(c, false, true))) + " " + control(s, func(fd int) string {
			return results(syscall.GetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_KEEPALIVE))
		})
	}),
}

func onStream(name string, weight int, run func(*call, stream) string) step {
	return onSocket(name, weight, func(c *call, s stream) string {
		if s.LocalAddr().Network() == "unixgram" {
			return skipped
		}
		return run(c, s)
	})
}

// raw calls f once, within the method Read or Write of a socket's syscall.RawConn.
func raw(c *call, s socket, method func(syscall.RawConn, func(uintptr) bool) error, f func(int) string) (text string) {
	expire(c, s)
	err := method(must(s.SyscallConn()), func(fd uintptr) bool {
		text = f(int(fd))
		return true
	})
	if err != nil {
		return result(err)
	}
	return text
}
