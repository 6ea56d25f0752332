//go:build !windtunnel_portable

package transport

import (
	"net"
	"os"
	"syscall"
)

const (
	tcpNotSentLowat = 25       // TCP_NOTSENT_LOWAT; package syscall has no name for it
	unsentBytes     = 16 << 10 // At 1 Mbit/s, sending this much plus one batch takes less than a heartbeat interval.
)

// tune limits the data that is written but not yet sent, so that a critical message does not wait behind megabytes of
// other messages in the kernel's buffer. If tuning fails, critical messages only wait longer.
func tune(socket net.Conn) {
	tcp, ok := socket.(*net.TCPConn)
	if !ok {
		return
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) {
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpNotSentLowat, unsentBytes)
	})
}

// networkStack identifies the running kernel and the network namespace of this process, or returns "". The kernel
// reuses the number of a namespace only when no process is left in it.
func networkStack() string {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, _ := os.Readlink("/proc/self/ns/net")
	if len(boot) == 0 || namespace == "" {
		return ""
	}
	return string(boot) + namespace
}
