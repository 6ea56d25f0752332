package guest

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// preloadNetwork is the network of a guest that has the library preload. It only accepts connections: each port is a
// unix socket in its folder, to which the host connects.
type preloadNetwork struct {
	m      *Machine
	conns  []*unixConn // by their index in the world; nil: a free one
	buffer [64 << 10]byte
}

// unixConn is the host's end of a unix socket that the guest takes for a TCP connection.
type unixConn struct {
	id         uint64
	fd         int
	unsent     []byte
	taken      int  // bytes of which the peer does not know that they have arrived
	peerEnded  bool // no more data comes from the peer
	guestEnded bool
	timeouts   shm.Timeouts // that were reported last
}

func (p *preloadNetwork) dial(id uint64, port, peerAddress, peerPort uint32) bool {
	m := p.m
	slot := slices.Index(p.conns, nil)
	if slot < 0 {
		slot, p.conns = len(p.conns), append(p.conns, nil)
	}
	if slot >= maxSockets {
		return false
	}
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		m.err = os.NewSyscallError("socket", err)
		return false
	}
	err = unix.Connect(fd, &unix.SockaddrUnix{Name: filepath.Join(m.config.Folder.path, strconv.Itoa(int(port)))})
	if err == nil {
		_, err = unix.SendmsgN(fd, binary.NativeEndian.AppendUint16(nil, uint16(slot)), nil, nil, unix.MSG_NOSIGNAL)
	}
	if err != nil {
		_ = unix.Close(fd)
		return false
	}
	p.conns[slot] = &unixConn{id: id, fd: fd, timeouts: linuxTimeouts}
	m.world.network.connections[slot] = sharedConnection{
		timeouts: linuxTimeouts, peerAddress: peerAddress, peerPort: peerPort,
	}
	for _, t := range m.tasks() {
		if t.state != free && t.listens {
			p.wakeProcess(t.pid)
		}
	}
	return true
}

func (p *preloadNetwork) receive(e Event) bool {
	slot := slices.IndexFunc(p.conns, func(c *unixConn) bool { return c != nil && c.id == e.Conn })
	if slot < 0 || e.Kind == shm.FrameDatagram || e.Kind == shm.FrameUnreachable {
		return false
	}
	switch c := p.conns[slot]; e.Kind {
	case shm.FrameData:
		c.unsent = append(c.unsent, e.Data...)
		p.m.world.network.connections[slot].reportsCommit = e.ReportsCommit
		c.taken += len(e.Data)
		if c.taken >= confirmedAt {
			p.send(c, Event{Kind: shm.FrameTaken, Port: uint32(c.taken)})
			c.taken = 0
		}
		p.flush(slot)
	case shm.FrameEnd:
		c.peerEnded = true
		p.flush(slot)
	case shm.FrameReset, shm.FrameTimedOut:
		p.hangUp(slot)
	}
	return true
}

func (p *preloadNetwork) exchange() {
	p.collect()
	for slot, c := range p.conns {
		if c != nil && len(c.unsent) > 0 {
			p.flush(slot)
		}
	}
}

func (p *preloadNetwork) connAt(slot int) (uint64, bool) {
	if slot >= len(p.conns) || p.conns[slot] == nil {
		return 0, false
	}
	return p.conns[slot].id, true
}

func (p *preloadNetwork) refusals() []string {
	if p.m.world.network.refused == 0 {
		return nil
	}
	return []string{"a connection"}
}

func (p *preloadNetwork) warnings() []string { return nil }

func (p *preloadNetwork) close() {
	for _, c := range p.conns {
		if c != nil {
			_ = unix.Close(c.fd)
		}
	}
}

// wakeProcess readies the tasks of a process that wait for descriptors, and reports whether the process exists.
func (p *preloadNetwork) wakeProcess(pid int32) (exists bool) {
	for i, t := range p.m.tasks() {
		if t.state == free || t.pid != pid {
			continue
		}
		exists = true
		if t.object == awaitsDescriptors {
			p.m.world.tasks[i].state = ready
		}
	}
	return exists
}

// wakeOwner wakes the process that waits for a connection; all of them, if that is not known.
func (p *preloadNetwork) wakeOwner(slot int) {
	if p.wakeProcess(p.m.world.network.connections[slot].owner) {
		return
	}
	for i, t := range p.m.tasks() {
		if t.state == waiting && t.object == awaitsDescriptors {
			p.m.world.tasks[i].state = ready
		}
	}
}

// flush passes to the guest what it has room for.
func (p *preloadNetwork) flush(slot int) {
	c := p.conns[slot]
	if len(c.unsent) > 0 {
		n, err := unix.SendmsgN(c.fd, c.unsent, nil, nil, unix.MSG_NOSIGNAL)
		if errors.Is(err, unix.EAGAIN) {
			return
		}
		if err != nil { // the guest has closed it
			c.guestEnded = true
			p.send(c, Event{Kind: shm.FrameReset})
			p.hangUp(slot)
			return
		}
		c.unsent = c.unsent[n:]
	}
	switch {
	case c.peerEnded && c.guestEnded && len(c.unsent) == 0:
		p.hangUp(slot)
		return
	case c.peerEnded && len(c.unsent) == 0:
		_ = unix.Shutdown(c.fd, unix.SHUT_WR)
	}
	p.wakeOwner(slot)
}

// hangUp closes a connection. Close alone would not do: a process that the host is starting may have a copy.
func (p *preloadNetwork) hangUp(slot int) {
	c := p.conns[slot]
	_ = unix.Shutdown(c.fd, unix.SHUT_RDWR)
	_ = unix.Close(c.fd)
	p.conns[slot] = nil
	if !c.guestEnded {
		p.wakeOwner(slot)
	}
}

func (p *preloadNetwork) send(c *unixConn, e Event) {
	e.Conn = c.id
	p.m.send(e)
}

// collect takes what the guest has sent, in the order of the slots.
func (p *preloadNetwork) collect() {
	events := make([]unix.PollFd, len(p.conns))
	for slot, c := range p.conns {
		events[slot] = unix.PollFd{Fd: -1, Events: unix.POLLIN}
		if c == nil || c.guestEnded {
			continue
		}
		events[slot].Fd = int32(c.fd)
		if timeouts := p.m.world.network.connections[slot].timeouts; timeouts != c.timeouts {
			c.timeouts = timeouts
			p.send(c, Event{Kind: shm.FrameTimeouts, Timeouts: timeouts})
		}
	}
	for {
		if _, err := unix.Poll(events, 0); !errors.Is(err, unix.EINTR) {
			break
		}
	}
	for slot, event := range events {
		if event.Revents != 0 {
			p.drain(slot)
		}
	}
}

// drain reads all that the guest has sent on a connection.
func (p *preloadNetwork) drain(slot int) {
	c := p.conns[slot]
	var data []byte
	n, err := unix.Read(c.fd, p.buffer[:])
	for n > 0 {
		data = append(data, p.buffer[:n]...)
		n, err = unix.Read(c.fd, p.buffer[:])
	}
	if len(data) > 0 {
		p.send(c, Event{Kind: shm.FrameData, Data: data})
	}
	const mayHaveBlocked = 256 // the kernel counts each write as some hundred bytes of the socket's buffer
	switch {
	case errors.Is(err, unix.EAGAIN):
		if len(data) >= mayHaveBlocked {
			p.wakeOwner(slot)
		}
	case err != nil: // it was closed with unread data
		c.guestEnded = true
		p.send(c, Event{Kind: shm.FrameReset})
		p.hangUp(slot)
	default:
		c.guestEnded = true
		p.send(c, Event{Kind: shm.FrameEnd})
		if c.peerEnded {
			p.hangUp(slot)
		}
	}
}

func (p *preloadNetwork) listens() bool {
	return slices.ContainsFunc(p.m.tasks(), func(t task) bool { return t.state != free && t.listens })
}
