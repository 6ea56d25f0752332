package firewall

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"strings"
	"syscall"
)

// An address is a decoded struct sockaddr.
type address struct {
	family uint16
	ip     netip.AddrPort // It is set for AF_INET and AF_INET6.
	path   string         // It is set for a Unix socket that has a file.
	name   string         // It is set for an abstract Unix socket, and has "@" for each zero byte, as in /proc.
}

// parseAddress decodes a struct sockaddr. One that is too short, which the kernel rejects, has the family AF_UNSPEC.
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

// portOwners returns the inodes of the sockets that receive on a port. The table is /proc/net/tcp, or one of its kind.
func portOwners(table, protocol string, port uint16) (inodes []string) {
	const local, state, inode, listening = 1, 3, 9, "0A" // See proc_net(5).
	suffix := fmt.Sprintf(":%04X", port)
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) > inode && strings.HasSuffix(fields[local], suffix) &&
			(protocol != "tcp" || fields[state] == listening) {
			inodes = append(inodes, fields[inode])
		}
	}
	return inodes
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
