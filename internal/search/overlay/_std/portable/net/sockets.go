// Added to package net by windtunnel: stubs for in-memory (simulated) sockets, whose descriptors exist only on Linux.

package net

import (
	"internal/poll"
	"os"
	"sync"
	"syscall"
	_ "unsafe"
)

//go:linkname seededNeedsLinux runtime.seededNeedsLinux
func seededNeedsLinux(why string)

// memoryLacks ends the process, because the test uses a socket feature that is simulated only on Linux.
func memoryLacks(what string) error {
	seededNeedsLinux("it uses " + what)
	return syscall.EOPNOTSUPP
}

const memoryDescriptor = "the descriptor of a socket"

type memoryReal struct{} // on Linux, the real socket behind a simulated socket's descriptor

func (*memorySocket) release() {}

func (*netFD) memoryControl(func(uintptr)) error       { return memoryLacks(memoryDescriptor) }
func (*netFD) memoryRawRead(func(uintptr) bool) error  { return memoryLacks(memoryDescriptor) }
func (*netFD) memoryRawWrite(func(uintptr) bool) error { return memoryLacks(memoryDescriptor) }
func (*netFD) memoryFile() (*os.File, error)           { return nil, memoryLacks(memoryDescriptor) }

func memoryFileFD(*os.File) (fd *netFD, err error, ok bool) {
	if seededIsIsolated() {
		return nil, memoryLacks(memoryDescriptor), true
	}
	return nil, nil, false
}

func (*netFD) memoryApplyControl(data, control []byte, _ *memoryEnd) (segments [][]byte, err error) {
	if len(control) > 0 {
		return nil, memoryLacks("control messages of a socket")
	}
	return [][]byte{data}, nil
}

func (*netFD) memoryDescribe(datagram memoryDatagram, n int, _ []byte) (used, flags int) {
	if n < len(datagram.data) {
		flags = memoryTruncated
	}
	return 0, flags
}

// memoryUnusedSocket opens a real socket. On a machine without IPv6 it falls back to IPv4.
func memoryUnusedSocket(family, kind int) (memoryHandle, error) {
	if socket, err := syscall.Socket(family, kind, 0); err == nil {
		return socket, nil
	}
	return syscall.Socket(syscall.AF_INET, kind, 0)
}

func (memoryOptions) store(memoryHandle, int) {} // on Linux, it copies the options to a real socket

// load copies the options SO_REUSEPORT and SO_REUSEADDR from a real socket.
func (o *memoryOptions) load(socket memoryHandle, _ int) {
	port, _ := syscall.GetsockoptInt(socket, syscall.SOL_SOCKET, memoryReusePort)
	address, _ := syscall.GetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR)
	o.reusePort, o.reuseAddress = int64(port), o.reuseAddress|int64(address)
}

// memoryMakeSocketFile makes the file of a unix socket.
func memoryMakeSocketFile(name string) error {
	socket, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return err
	}
	defer poll.CloseFunc(socket)
	return syscall.Bind(socket, &syscall.SockaddrUnix{Name: name})
}

// memoryIsRealPort reports whether a real server may use a port. It cannot list ports here, so it is true unless the
// run is isolated. It opens two files to pass the same scheduling points as on Linux, which reads two tables in /proc.
func memoryIsRealPort(string, int) bool {
	for range 2 {
		if table, err := open(os.DevNull); err == nil {
			defer table.close()
		}
	}
	return !seededIsIsolated()
}

var memoryMultipathOnce sync.Once

// memoryProbeMultipath passes the same scheduling points as the probe for Multipath TCP does on Linux.
func memoryProbeMultipath() {
	if seededInBubble() {
		memoryMultipathOnce.Do(func() { supportsIPv4() })
	}
}
