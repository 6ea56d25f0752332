package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"syscall"

	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"
)

// unixDatagrams counts those that were sent. The kernel makes a sender wait when ten are unread.
var unixDatagrams int

var datagramSteps = []step{
	{"net.ListenPacket", 4, func(c *call) string {
		config, reuses := c.listenConfig(one(c, unix.SO_REUSEPORT, unix.SO_REUSEADDR))
		conn, err := config.ListenPacket(context.Background(), one(c, "udp", "udp", "udp4", "udp6"), c.hostAndPort())
		if err == nil {
			info4, info6 := one(c, false, true), one(c, false, true) && addrPort(conn.LocalAddr()).Addr().Is6()
			control(conn.(socket), func(fd int) string {
				setOption(fd, unix.IPPROTO_IP, unix.IP_PKTINFO, info4)
				setOption(fd, unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO, info6)
				return ""
			})
		}
		return bound(conn, reuses, err)
	}},
	{"net.DialUDP", 2, func(c *call) string {
		return added(net.DialUDP(one(c, "udp", "udp", "udp4", "udp6"), nil, c.receiver()))
	}},
	onSender("UDPConn.Write", 2, func(c *call, s *net.UDPConn) string { return results(s.Write(c.datagram())) }),
	onSender("UDPConn.WriteTo", 4, func(c *call, s *net.UDPConn) string {
		return results(s.WriteTo(c.datagram(), c.receiver()))
	}),
	onSender("WriteToUDPAddrPort", 1, func(c *call, s *net.UDPConn) string {
		return results(s.WriteToUDPAddrPort(c.datagram(), remote[*net.UDPConn](c)))
	}),
	onSender("UDP_SEGMENT", 1, func(c *call, s *net.UDPConn) string {
		message := make([]byte, unix.CmsgSpace(2))
		must(binary.Encode(message, binary.NativeEndian, struct {
			unix.Cmsghdr
			Size uint16
		}{unix.Cmsghdr{Len: uint64(unix.CmsgLen(2)), Level: unix.IPPROTO_UDP, Type: unix.UDP_SEGMENT}, 400}))
		n, used, err := s.WriteMsgUDP(data(one(c, 100, 800, 1000)), message, c.receiver())
		return results([]int{n, used}, err)
	}),
	onSocket("unix.Sendmsg", 2, func(c *call, s *net.UDPConn) string {
		var to unix.Sockaddr
		if one(c, "to", "to", "") != "" {
			to = sockaddr(one(c, unix.AF_INET, unix.AF_INET6), remote[*net.UDPConn](c))
		}
		return raw(c, s, syscall.RawConn.Write, func(fd int) string {
			if one(c, "sendmsg", "sendto") == "sendto" {
				return result(unix.Sendto(fd, data(10), 0, to))
			}
			return results(unix.SendmsgBuffers(fd, [][]byte{data(3), data(30)}, nil, to, 0))
		})
	}),
	onSender("sendmmsg", 1, func(c *call, s *net.UDPConn) string {
		to := c.receiver()
		batch := []ipv4.Message{{Buffers: [][]byte{data(5)}, Addr: to}, {Buffers: [][]byte{data(6)}, Addr: to}}
		return results(ipv4.NewPacketConn(s).WriteBatch(batch, 0))
	}),
	onReceiver("UDPConn.ReadFrom", 3, func(s *net.UDPConn, b []byte) string {
		n, from, err := s.ReadFrom(b)
		return results(digest(b[:n])+" from "+address(from), err)
	}),
	onReceiver("ReadMsgUDPAddrPort", 3, func(s *net.UDPConn, b []byte) string {
		messages := make([]byte, len(b)/10)
		n, used, flags, from, err := s.ReadMsgUDPAddrPort(b, messages)
		if err != nil {
			return result(err)
		}
		return fmt.Sprintf("%s from %s, flags %x, %x ok", digest(b[:n]), showPort(from), flags, messages[:used])
	}),
	onReceiver("recvmmsg", 2, func(s *net.UDPConn, b []byte) string {
		batch := []ipv4.Message{{Buffers: [][]byte{make([]byte, 2), b}}, {Buffers: [][]byte{make([]byte, 50)}}}
		n, err := ipv4.NewPacketConn(s).ReadBatch(batch, 0)
		text := ""
		for _, m := range batch[:max(n, 0)] {
			text += fmt.Sprintf("%d %x from %s, flags %x; ", m.N, m.Buffers[0], address(m.Addr), m.Flags)
		}
		return results(text+digest(b), err)
	}),
	onSocket("unix.Recvfrom", 2, func(c *call, s *net.UDPConn) string {
		flags := one(c, 0, unix.MSG_PEEK, unix.MSG_TRUNC)
		return raw(c, s, syscall.RawConn.Read, func(fd int) string {
			var b [20]byte // on the stack
			n, from, err := unix.Recvfrom(fd, b[:], flags)
			return fmt.Sprint(n, " ", b, " ", name(from, err))
		})
	}),
	{"listen on unixgram", 1, func(c *call) string {
		return added(net.ListenPacket("unixgram", one(c, unixNames...)))
	}},
	{"dial unixgram", 1, func(c *call) string { return added(net.Dial("unixgram", one(c, unixNames...))) }},
	onSocket("unixgram", 4, func(c *call, s *net.UnixConn) string {
		if s.LocalAddr().Network() != "unixgram" || unixDatagrams == 9 {
			return skipped
		}
		switch one(c, "Write", "WriteTo", "ReadFrom") {
		case "Write":
			unixDatagrams++
			expire(c, s)
			return results(s.Write(data(10)))
		case "WriteTo":
			unixDatagrams++
			expire(c, s)
			return results(s.WriteTo(data(10), &net.UnixAddr{Net: "unixgram", Name: one(c, unixNames...)}))
		}
		return receiving(c, s, func() string {
			b := make([]byte, 8)
			n, from, err := s.ReadFrom(b)
			return results(digest(b[:max(n, 0)])+" from "+address(from), err)
		})
	}),
}

func (c *call) receiver() *net.UDPAddr { return net.UDPAddrFromAddrPort(remote[*net.UDPConn](c)) }

func (c *call) datagram() []byte { return data(one(c, 10, 10, 0, 1000, 1000, 70_000)) }

func onSender(name string, weight int, run func(*call, *net.UDPConn) string) step {
	return onSocket(name, weight, func(c *call, s *net.UDPConn) string {
		expire(c, s)
		return run(c, s)
	})
}

func onReceiver(name string, weight int, read func(*net.UDPConn, []byte) string) step {
	return onSocket(name, weight, func(c *call, s *net.UDPConn) string {
		b := make([]byte, one(c, 2000, 2000, 4))
		return receiving(c, s, func() string { return read(s, b) })
	})
}
