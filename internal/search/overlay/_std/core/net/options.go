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
	"unsafe"
)

// memoryOptions are the options that have an effect.
type memoryOptions struct {
	shm.Timeouts
	reusePort, reuseAddress, onlyIPv6 int64
	packetInfo4, packetInfo6, segment int64 // for UDP: IP_PKTINFO, IPV6_RECVPKTINFO and UDP_SEGMENT
}

// memoryMaxBuffer is the largest buffer that Linux allows by default.
const memoryMaxBuffer = 208 << 10

// memoryDefaults returns the options of a new socket on Linux.
func memoryDefaults() memoryOptions {
	return memoryOptions{Timeouts: shm.Timeouts{Idle: 7200, Interval: 75, Count: 9}}
}

//go:norace
func (s *memorySocket) getOptions() memoryOptions { return s.in.options }

// setOptions changes the options. It sends changed timeouts to the host, which runs the timers of connections.
//
//go:norace
func (s *memorySocket) setOptions(change func(*memoryOptions)) error {
	if s.refusesSettings() {
		return poll.ErrNetClosing
	}
	options := s.in.options
	change(&options)
	if node := s.in.node; node != nil && options.Timeouts != s.in.options.Timeouts {
		timeouts := options.Timeouts
		node.send(shm.FrameTimeouts, 0, unsafe.Slice((*byte)(unsafe.Pointer(&timeouts)), unsafe.Sizeof(timeouts)))
	}
	s.in.options = options
	return nil
}

// ignoreOption sets an option that has no effect in memory.
func (s *memorySocket) ignoreOption() error { return s.setOptions(func(*memoryOptions) {}) }

// setBuffer sets the size of the buffer for writing or reading. A connection holds at least memoryBuffer bytes.
//
//go:norace
func (s *memorySocket) setBuffer(bytes int, writes bool) error {
	switch {
	case s.refusesSettings():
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

// memoryPlan is a TCP or UDP socket that is about to be bound or connected.
type memoryPlan struct {
	kind, family  int
	network       string
	local, remote memoryEnd
	options       memoryOptions
}

// plan returns the plan of a new socket, or the zero value if it is not served in memory. setup is called with a
// temporary real socket, from which plan then copies the options.
func (setup memorySetup) plan(
	kind int, network string, local, remote memoryEnd, listens bool,
) (p memoryPlan, err error) {
	named := remote
	if listens {
		named = local
	}
	if !seededInBubble() || !memoryLocal(named.ip) && !nodeIsOther(named.ip) {
		return p, nil
	}
	p = memoryPlan{kind: kind, family: memoryFamily(network, local.ip, remote.ip, listens), network: network}
	p.options = memoryDefaults()
	p.options.onlyIPv6 = int64(boolint(network[len(network)-1] == '6'))
	p.options.reuseAddress = int64(boolint(listens && kind == syscall.SOCK_STREAM))
	if p.local, err = local.checked(p.family); err != nil {
		return p, err
	}
	if p.remote, err = remote.checked(p.family); err != nil {
		return p, err
	}
	if p.options.onlyIPv6 != 0 && !memoryIs6(p.local.ip) {
		return p, os.NewSyscallError("bind", syscall.EINVAL)
	}
	if setup == nil {
		return p, nil
	}
	socket, err := memoryUnusedSocket(p.family, kind)
	if err != nil {
		return p, os.NewSyscallError("socket", err)
	}
	defer poll.CloseFunc(socket)
	name := named.addr(kind, p.family).Network() + "6"
	if p.family == syscall.AF_INET {
		name = name[:len(name)-1] + "4"
	}
	p.options.store(socket, kind)
	err = setup(name, (&TCPAddr{IP: named.ip, Port: named.port}).String(), memoryNewSocket(socket))
	p.options.load(socket, kind)
	return p, err
}

// memoryNewSocket is the syscall.RawConn of a socket that is neither bound nor connected.
type memoryNewSocket uintptr

func (s memoryNewSocket) Control(f func(uintptr)) error {
	f(uintptr(s))
	return nil
}

func (memoryNewSocket) Read(func(uintptr) bool) error  { return syscall.ENOTCONN }
func (memoryNewSocket) Write(func(uintptr) bool) error { return syscall.ENOTCONN }
