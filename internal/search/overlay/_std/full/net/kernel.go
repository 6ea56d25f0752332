// Added to package net by windtunnel: the calls to the real kernel that simulated (in-memory) sockets need.

package net

import (
	shm "internal/goos"
	"internal/stringslite"
	"syscall"
)

// The numbers of options that package syscall lacks.
const (
	memoryUserTimeout = 18  // TCP_USER_TIMEOUT
	memorySegment     = 103 // UDP_SEGMENT
)

type memoryOption struct {
	level, name int
	value       *int64
}

// list returns the options of a type of socket.
func (o *memoryOptions) list(kind int) []memoryOption {
	all := []memoryOption{
		{syscall.SOL_SOCKET, memoryReusePort, &o.reusePort},
		{syscall.SOL_SOCKET, syscall.SO_REUSEADDR, &o.reuseAddress},
		{syscall.IPPROTO_IPV6, syscall.IPV6_V6ONLY, &o.onlyIPv6},
	}
	if kind == syscall.SOCK_DGRAM {
		return append(all,
			memoryOption{syscall.IPPROTO_IP, syscall.IP_PKTINFO, &o.packetInfo4},
			memoryOption{syscall.IPPROTO_IPV6, syscall.IPV6_RECVPKTINFO, &o.packetInfo6},
			memoryOption{syscall.IPPROTO_UDP, memorySegment, &o.segment})
	}
	return append(all,
		memoryOption{syscall.SOL_SOCKET, syscall.SO_KEEPALIVE, &o.KeepAlive},
		memoryOption{syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE, &o.Idle},
		memoryOption{syscall.IPPROTO_TCP, syscall.TCP_KEEPINTVL, &o.Interval},
		memoryOption{syscall.IPPROTO_TCP, syscall.TCP_KEEPCNT, &o.Count},
		memoryOption{syscall.IPPROTO_TCP, memoryUserTimeout, &o.User})
}

// store sets the options on a real socket, and ignores the options that the kernel refuses.
func (o memoryOptions) store(socket, kind int) {
	for _, option := range o.list(kind) {
		syscall.SetsockoptInt(socket, option.level, option.name, int(*option.value))
	}
}

// load reads the options from a real socket.
func (o *memoryOptions) load(socket, kind int) {
	for _, option := range o.list(kind) {
		if value, err := syscall.GetsockoptInt(socket, option.level, option.name); err == nil {
			*option.value = int64(value)
		}
	}
}

func memoryUnusedSocket(family, kind int) (int, error) { // The real socket only holds options and flags.
	return memoryPlaceholder(family, kind|syscall.SOCK_CLOEXEC|syscall.SOCK_NONBLOCK)
}

// memoryMakeSocketFile makes the file of a unix socket.
func memoryMakeSocketFile(name string) error { return syscall.Mknod(name, syscall.S_IFSOCK|0o777, 0) }

// memoryIsRealPort reports whether a real server listens on a port. Other runs (IP memoryRealInTables) do not count.
func memoryIsRealPort(network string, port int) bool {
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
			ip, number, _ := stringslite.Cut(fields[local], ":")
			if n, _, ok := xtoi(number); ok && n == port && ip != memoryRealInTables {
				return true
			}
		}
	}
	return false
}

// memoryLacks reports that the program has asked a socket in memory for something that only a real one can do.
func memoryLacks(what string) { seededNote(shm.NotSimulated + what) }

func init() {
	if seededAddress() != 0 { // The process is a node.
		socketFunc = nodeSocket
	}
}

// nodeSocket opens a real socket on a node. Only raw sockets go through the simulation, which refuses them.
func nodeSocket(family, kind, protocol int) (int, error) {
	if kind&^(syscall.SOCK_NONBLOCK|syscall.SOCK_CLOEXEC) == syscall.SOCK_RAW {
		return syscall.Socket(family, kind, protocol)
	}
	return memoryKernelCall(syscall.SYS_SOCKET, uintptr(family), uintptr(kind), uintptr(protocol))
}
