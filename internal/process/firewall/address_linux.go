package firewall

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"syscall"
)

// An address is a decoded struct sockaddr.
type address struct {
	family uint16
	ip     netip.AddrPort // for AF_INET and AF_INET6
	path   string         // for a Unix socket that has a file
	name   string         // for an abstract Unix socket, with "@" for each zero byte, as in /proc
}

// parseAddress decodes a struct sockaddr. If raw is too short, which the kernel rejects, the result has the family
// AF_UNSPEC.
func parseAddress(raw []byte) address {
	if len(raw) < 3 {
		return address{}
	}
	family, rest := binary.NativeEndian.Uint16(raw), raw[2:]
	var ip netip.Addr
	switch {
	case family == syscall.AF_UNIX && rest[0] == 0:
		return address{family: family, name: strings.ReplaceAll(string(rest), "\x00", "@")}
	case family == syscall.AF_UNIX:
		path, _, _ := strings.Cut(string(rest), "\x00")
		return address{family: family, path: path}
	case family == syscall.AF_INET && len(raw) >= 8:
		ip = netip.AddrFrom4([4]byte(raw[4:]))
	case family == syscall.AF_INET6 && len(raw) >= 24:
		ip = netip.AddrFrom16([16]byte(raw[8:])).Unmap()
	case family == syscall.AF_INET || family == syscall.AF_INET6:
		return address{}
	default:
		return address{family: family}
	}
	return address{family: family, ip: netip.AddrPortFrom(ip, binary.BigEndian.Uint16(rest))}
}

// receivers returns the inodes of the sockets that may receive what is sent to an address. The table is /proc/net/tcp,
// or a similar table such as /proc/net/udp.
func receivers(table, protocol string, to netip.AddrPort) (inodes []string) {
	const local, state, inode, listening = 1, 3, 9, "0A" // See proc_net(5).
	port := fmt.Sprintf(":%04X", to.Port())
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) <= inode || protocol == "tcp" && fields[state] != listening {
			continue
		}
		if ip, ok := strings.CutSuffix(fields[local], port); ok && mayReceive(parseTableIP(ip), to.Addr()) {
			inodes = append(inodes, fields[inode])
		}
	}
	return inodes
}

// mayReceive reports whether a socket that is bound to one address may receive what is sent to another. It errs towards
// true: the tables do not say whether a socket at :: is only for IPv6, and the kernel replaces an unspecified
// destination by an address that depends on the sender.
func mayReceive(bound, to netip.Addr) bool {
	return bound == to || to.IsUnspecified() || bound.IsUnspecified() && (bound.Is6() || to.Is4())
}

// parseTableIP decodes an address of /proc/net, which prints each four bytes as a number in the machine's byte order.
func parseTableIP(text string) netip.Addr {
	raw, _ := hex.DecodeString(text) // The kernel writes only valid hex digits.
	for word := range slices.Chunk(raw, 4) {
		binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
	}
	ip, _ := netip.AddrFromSlice(raw)
	return ip.Unmap()
}

// nameOwners returns the inodes of the sockets in /proc/net/unix that have an abstract name. It leaves out accepted
// connections, which are listed under the name of their listener.
func nameOwners(table, name string) (inodes []string) {
	const kind, state, inode, datagram, connected = 4, 5, 6, "0002", "03" // See proc_net(5).
	for line := range strings.Lines(table) {
		before, ok := strings.CutSuffix(line, " "+name+"\n")
		fields := strings.Fields(before)
		if !ok || len(fields) <= inode || fields[inode] == "0" {
			continue
		}
		if fields[kind] == datagram || fields[state] != connected {
			inodes = append(inodes, fields[inode])
		}
	}
	return inodes
}
