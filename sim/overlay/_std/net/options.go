// Added to package net by windtunnel: the options of sockets in memory.
//
// They are read and written without a lock, which would be a point of the schedule: only one goroutine runs at a time.

package net

import (
	"context"
	shm "internal/goos"
	"internal/poll"
	"os"
	"syscall"
	"time"
	"unsafe"
)

// memoryOptions are the options that have an effect.
type memoryOptions struct {
	shm.Timeouts
	reusePort, reuseAddress int64
	sendDeadline            time.Time // of a datagram socket
}

// The numbers of options that package syscall lacks, and the largest buffer that Linux allows by default.
const (
	memoryReusePort   = 15
	memoryUserTimeout = 18
	memoryMaxBuffer   = 208 << 10
)

// memoryDefaults returns the options of a new socket on Linux.
func memoryDefaults() memoryOptions {
	return memoryOptions{Timeouts: shm.Timeouts{Idle: 7200, Interval: 75, Count: 9}}
}

//go:norace
func (s *memorySocket) getOptions() memoryOptions { return s.options }

// setOptions changes the options. The host runs the timers of connections between nodes, and learns of the change.
//
//go:norace
func (s *memorySocket) setOptions(change func(*memoryOptions)) error {
	if s.closed {
		return poll.ErrNetClosing
	}
	options := s.options
	change(&options)
	if node := s.in.node; node != nil && options.Timeouts != s.options.Timeouts {
		timeouts := options.Timeouts
		node.send(shm.FrameTimeouts, 0, unsafe.Slice((*byte)(unsafe.Pointer(&timeouts)), unsafe.Sizeof(timeouts)))
	}
	s.options = options
	return nil
}

// ignoreOption sets an option that has no effect in memory.
func (s *memorySocket) ignoreOption() error { return s.setOptions(func(*memoryOptions) {}) }

// setBuffer sets the size of the buffer for writing or reading. A connection holds at least memoryBuffer bytes.
//
//go:norace
func (s *memorySocket) setBuffer(bytes int, writes bool) error {
	switch {
	case s.closed:
		return poll.ErrNetClosing
	case writes && s.out != nil:
		s.out.buffers[0] = min(bytes, memoryMaxBuffer)
	case !writes:
		s.in.buffers[1] = min(bytes, memoryMaxBuffer)
	}
	return nil
}

//go:norace
func (q *memoryQueue) capacity() int { return max(memoryBuffer, q.buffers[0]+q.buffers[1]) }

// exchange gives a real socket the options, calls f, which may change them, and takes them back.
func (o *memoryOptions) exchange(socket int, tcp bool, f func()) {
	all := []struct {
		level, name int
		value       *int64
	}{
		{syscall.SOL_SOCKET, memoryReusePort, &o.reusePort},
		{syscall.SOL_SOCKET, syscall.SO_REUSEADDR, &o.reuseAddress},
		{syscall.SOL_SOCKET, syscall.SO_KEEPALIVE, &o.KeepAlive},
		{syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE, &o.Idle},
		{syscall.IPPROTO_TCP, syscall.TCP_KEEPINTVL, &o.Interval},
		{syscall.IPPROTO_TCP, syscall.TCP_KEEPCNT, &o.Count},
		{syscall.IPPROTO_TCP, memoryUserTimeout, &o.User},
	}
	if !tcp {
		all = all[:2]
	}
	for _, option := range all {
		syscall.SetsockoptInt(socket, option.level, option.name, int(*option.value))
	}
	f()
	for _, option := range all {
		if value, err := syscall.GetsockoptInt(socket, option.level, option.name); err == nil {
			*option.value = int64(value)
		}
	}
}

// memorySetup is the Control function of a Dialer or a ListenConfig. It may be nil.
type memorySetup func(network, address string, c syscall.RawConn) error

func (sd *sysDialer) memorySetup(ctx context.Context) memorySetup {
	if sd.ControlContext == nil {
		return sd.Control
	}
	return func(network, address string, c syscall.RawConn) error {
		return sd.ControlContext(ctx, network, address, c)
	}
}

// options returns those of a new socket with an address. The function sets them on a real socket, which is not used.
func (setup memorySetup) options(network string, ip IP, address Addr) (memoryOptions, error) {
	o := memoryDefaults()
	if setup == nil || !seededInBubble() || !memoryLocal(ip) && !nodeIsOther(ip) {
		return o, nil
	}
	family, kind, name := syscall.AF_INET, syscall.SOCK_DGRAM, address.Network()+"4"
	if network[len(network)-1] == '6' || len(ip) > 0 && ip.To4() == nil {
		family, name = syscall.AF_INET6, address.Network()+"6"
	}
	if address.Network() == "tcp" {
		kind = syscall.SOCK_STREAM
	}
	socket, err := socketFunc(family, kind|syscall.SOCK_CLOEXEC|syscall.SOCK_NONBLOCK, 0)
	if err != nil {
		return o, os.NewSyscallError("socket", err)
	}
	defer syscall.Close(socket)
	o.exchange(socket, kind == syscall.SOCK_STREAM, func() {
		err = setup(name, address.String(), memoryNewSocket(socket))
	})
	return o, err
}

// memoryNewSocket is the syscall.RawConn of a socket that is neither bound nor connected.
type memoryNewSocket uintptr

func (s memoryNewSocket) Control(f func(uintptr)) error {
	f(uintptr(s))
	return nil
}

func (memoryNewSocket) Read(func(uintptr) bool) error  { return syscall.ENOTCONN }
func (memoryNewSocket) Write(func(uintptr) bool) error { return syscall.ENOTCONN }
