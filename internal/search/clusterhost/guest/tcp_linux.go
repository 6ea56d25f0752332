package guest

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// conn is the guest's end of a TCP connection, from the dial until its socket is closed or has ended.
type conn struct {
	id     uint64
	socket *socket
	peer   peerKind

	unsent   []byte // the data that the guest has written since the last flushConn
	writer   int32  // the ID of the task that has written last
	withheld []byte // the data that has arrived, and for which the socket's receive buffer (inbox) has no room yet
	ending   bool   // the peer sends nothing after the data in withheld

	// The values that were last reported to the host: the socket's timeouts, and whether it has unread data.
	timeouts shm.Timeouts
	unread   bool
}

type peerKind int

const (
	otherNode peerKind = iota
	sameGuest          // the IDs of the two ends differ in their lowest bit
	theHost
)

// localIDs is the first ID of the connections within a guest. The IDs of other connections begin with an address in
// 10.0.0.0/8.
const localIDs = 127 << 56

func (s *stack) addConn(id uint64, k *socket, peer peerKind) *conn {
	c := &conn{id: id, socket: k, peer: peer, timeouts: linuxTimeouts}
	s.conns[id], s.bySocket[k] = c, c
	k.isLocal = peer == sameGuest
	return c
}

func (s *stack) removeConn(c *conn) {
	delete(s.conns, c.id)
	delete(s.bySocket, c.socket)
}

// connAt returns the ID of the connection whose socket has this index (slot) in the table of sockets.
func (s *stack) connAt(slot int) (uint64, bool) {
	if c := s.bySocket[&s.shared.sockets[slot%maxSockets]]; c != nil {
		return c.id, true
	}
	return 0, false
}

// emit sends something to the other end of a connection.
func (s *stack) emit(c *conn, e Event) {
	e.Conn = c.id
	if c.peer != sameGuest {
		s.m.send(e)
		return
	}
	e.Conn ^= 1
	s.local = append(s.local, e)
}

// deliverLocal delivers the pending loopback events, and any further events that they cause, such as resets.
func (s *stack) deliverLocal() {
	for i := 0; i < len(s.local); i++ {
		if e := s.local[i]; !s.receiveSegment(e) && e.Kind == shm.FrameData {
			s.local = append(s.local, Event{Kind: shm.FrameReset, Conn: e.Conn ^ 1})
		}
	}
	s.local = nil
}

func (s *stack) listen(k *socket) unix.Errno {
	switch {
	case k.state != unconnected && k.state != listening:
		return unix.EINVAL
	case k.state == unconnected && k.holdsPort() && s.collides(k):
		return unix.EADDRINUSE
	}
	s.ensurePort(k)
	k.state = listening
	return 0
}

// dial queues a connection at the listener of a port, and reports whether there is such a listener.
func (s *stack) dial(id uint64, port, peerAddress, peerPort uint32) bool {
	from := endpointOf(addrOf(peerAddress), peerPort&^shm.ReachesLoopback)
	if from.addr().IsLoopback() {
		return s.enqueue(id, from, endpointOf(loopback4, port), theHost)
	}
	if s.enqueue(id, from, endpointOf(s.address, port), otherNode) {
		return true
	}
	for _, k := range s.sockets {
		if k.state == listening && k.localEnd.Port == port && k.localEnd.addr().IsLoopback() {
			if peerPort&shm.ReachesLoopback != 0 { // this flag asks to connect even to a listener on loopback
				return s.enqueue(id, endpointOf(k.localEnd.addr(), from.Port), k.localEnd, otherNode)
			}
			s.loopbackOnlyPorts[port] = true
		}
	}
	return false
}

// enqueue adds a connection to the queue of the socket that listens at an address, and reports whether there is such a
// socket.
func (s *stack) enqueue(id uint64, from, to endpoint, peer peerKind) bool {
	listener := s.find(tcp, from, to)
	if listener == nil {
		return false
	}
	k := s.add(socket{
		protocol: tcp, state: connected, isIPv6: listener.isIPv6, isIncoming: true, listener: listener.serial,
		localEnd: to, peer: from, options: listener.options, ioTimeouts: listener.ioTimeouts,
	})
	if k == nil {
		return false
	}
	s.addConn(id, k, peer)
	listener.queued++
	s.notify(listener, inputEdge) // inputEdge, outputEdge and stateEdge are kinds of readiness changes
	return true
}

func (s *stack) listens() bool {
	for _, k := range s.sockets {
		if k.state == listening {
			return true
		}
	}
	return false
}

// resetQueue ends the connections that a socket has not accepted.
func (s *stack) resetQueue(listener *socket) {
	if listener.queued == 0 {
		return
	}
	for _, k := range s.sockets {
		if k.listener == listener.serial {
			s.disconnect(k)
			s.closeSocket(k)
		}
	}
	listener.queued = 0
}

func (s *stack) connect(k *socket, wanted endpoint) unix.Errno {
	if k.state != unconnected {
		return unix.EISCONN
	}
	from, to, err := s.route(k, wanted)
	if err != 0 {
		return err
	}
	k.localEnd, k.peer = from, to
	s.ensurePort(k)
	k.state, k.pendingError, k.readShut, k.writeShut = connecting, 0, false, false
	s.dials++
	if address, port, ok := s.remoteOf(to); ok {
		config := &s.m.config // The connection ID has the same format as on a Go node.
		id := uint64(config.Address)<<32 | uint64(config.Life)<<20&0xfff00000 | s.dials&0xfffff
		s.emit(s.addConn(id, k, otherNode), Event{
			Kind: shm.FrameDial, Address: address, Port: port, From: k.localEnd.Port,
			Patience: k.options.dialTime(), // how long the guest waits for the reply
		})
		return 0
	}
	reply := Event{Kind: shm.FrameRefused, Conn: s.addConn(localIDs+2*s.dials, k, sameGuest).id}
	if s.enqueue(reply.Conn^1, k.localEnd, to, sameGuest) {
		reply.Kind = shm.FrameAccepted
	} else if len(s.refusedPorts) < maxRefused && !slices.Contains(s.refusedPorts, int(to.Port)) {
		s.refusedPorts = append(s.refusedPorts, int(to.Port))
	}
	s.local = append(s.local, reply)
	return 0
}

func (o *socketOptions) timeouts() shm.Timeouts {
	return shm.Timeouts{
		KeepAlive: int64(o[keepAlive]), Idle: int64(o[keepIdle]), Interval: int64(o[keepInterval]),
		Count: int64(o[keepCount]), User: int64(o[userTimeout]),
	}
}

// dialTime returns how long a socket tries to connect. The pauses between its attempts double, from a second up to two
// minutes.
func (o *socketOptions) dialTime() (total time.Duration) {
	for attempt := range min(max(o[synCount], 0), 127) + 1 {
		total += min(time.Second<<min(attempt, 7), 2*time.Minute)
	}
	if o[userTimeout] > 0 {
		return min(total, time.Duration(o[userTimeout])*time.Millisecond)
	}
	return total
}

// receiveSegment handles an event from the other end of a connection, and reports whether the connection exists.
func (s *stack) receiveSegment(e Event) bool {
	c := s.conns[e.Conn]
	if c == nil {
		return false
	}
	switch k := c.socket; e.Kind {
	case shm.FrameAccepted:
		k.state = connected
		s.notify(k, stateEdge)
	case shm.FrameData:
		if k.readShut && k.writeShut {
			s.emit(c, Event{Kind: shm.FrameReset})
			s.end(c, unix.ECONNRESET)
			break
		}
		c.withheld, k.reportsCommit = append(c.withheld, e.Data...), e.ReportsCommit
		s.fill(c)
	case shm.FrameTaken:
		s.confirm(k, e.Port) // In this kind of frame, Port is a number of bytes.
	case shm.FrameEnd:
		c.ending = true
		s.fill(c)
	case shm.FrameTimedOut:
		s.end(c, unix.ETIMEDOUT)
	case shm.FrameReset, shm.FrameRefused:
		s.end(c, k.resetError())
	}
	return true
}

func (k *socket) resetError() unix.Errno {
	switch {
	case k.state == connecting:
		return unix.ECONNREFUSED
	case k.peerEnded:
		return unix.EPIPE
	}
	return unix.ECONNRESET
}

// confirm notes that the peer has read some bytes.
func (s *stack) confirm(k *socket, size uint32) {
	k.inFlight -= min(size, k.inFlight)
	if k.wantsRoom {
		k.wantsRoom = false
		s.notify(k, outputEdge)
	}
}

// fill moves as much withheld data to the socket's inbox as fits. The end of the stream follows the last byte.
func (s *stack) fill(c *conn) {
	k := c.socket
	if len(c.withheld) > 0 {
		size := copy(s.room(k), c.withheld)
		k.end += uint32(size)
		c.withheld = c.withheld[size:]
		if size > 0 {
			s.notify(k, inputEdge)
		}
	}
	if len(c.withheld) > 0 || !c.ending || k.peerEnded {
		return
	}
	k.peerEnded, k.readShut = true, true
	s.notify(k, stateEdge)
	if k.writeShut {
		s.end(c, 0)
	}
}

// end ends a connection. The program can still read the data in the socket's inbox, and then gets err unless it is 0.
func (s *stack) end(c *conn, err unix.Errno) {
	k := c.socket
	k.state, k.pendingError, k.readShut, k.writeShut = ended, int32(err), true, true
	k.releasedPort = !k.boundPort
	s.removeConn(c)
	s.notify(k, stateEdge)
}

func (s *stack) sendBytes(k *socket, r pendingRequest) {
	if c := s.bySocket[k]; c != nil {
		c.unsent, c.writer = append(c.unsent, r.data...), s.m.world.tasks[r.task].id
	}
}

// flushConns tells the peers what the guest has written and how much it has read, in the order of the socket table.
func (s *stack) flushConns() {
	for _, k := range s.sockets {
		if c := s.bySocket[k]; c != nil && k.state == connected {
			s.flushConn(c)
		}
	}
	s.deliverLocal()
}

func (s *stack) flushConn(c *conn) {
	k := c.socket
	if timeouts := k.options.timeouts(); c.peer == otherNode && timeouts != c.timeouts {
		c.timeouts = timeouts
		s.emit(c, Event{Kind: shm.FrameTimeouts, Timeouts: timeouts})
	}
	if unread := c.hasUnread(); c.peer == otherNode && unread != c.unread {
		c.unread = unread
		e := Event{Kind: shm.FrameUnread}
		if unread {
			e.Port = 1 // in this kind of frame, Port is a flag
		}
		s.emit(c, e)
	}
	if k.taken >= confirmThreshold {
		if c.peer != theHost {
			s.emit(c, Event{Kind: shm.FrameTaken, Port: k.taken})
		}
		k.taken = 0
	}
	if len(c.unsent) > 0 {
		s.emit(c, Event{Kind: shm.FrameData, Data: c.unsent, Thread: c.writer})
		c.unsent = nil
		if c.peer == theHost {
			s.confirm(k, k.inFlight)
		}
	}
	s.fill(c)
}

func (c *conn) hasUnread() bool { return c.socket.begin < c.socket.end || len(c.withheld) > 0 }

// shutDown implements shutdown(2) for all protocols. As in Linux, it marks even a socket that is not connected.
func (s *stack) shutDown(k *socket, reading, writing bool) unix.Errno {
	switch {
	case k.state == listening && !reading:
		return 0
	case k.state == listening, k.state == connecting:
		s.disconnect(k)
		return 0
	}
	c, wasConnected := s.bySocket[k], k.state == connected
	if c != nil && writing && !k.writeShut {
		s.emit(c, Event{Kind: shm.FrameEnd})
	}
	k.readShut, k.writeShut = k.readShut || reading, k.writeShut || writing
	s.notify(k, stateEdge)
	if c != nil && k.writeShut && k.peerEnded {
		s.end(c, 0)
	}
	if !wasConnected {
		return unix.ENOTCONN
	}
	return 0
}

// disconnect resets a socket of any protocol, so that it can listen or connect again.
func (s *stack) disconnect(k *socket) {
	if c := s.bySocket[k]; c != nil {
		s.emit(c, Event{Kind: shm.FrameReset})
		s.end(c, unix.ECONNRESET)
	}
	s.resetQueue(k)
	if k.protocol == tcp {
		k.readShut, k.writeShut, k.peerEnded, k.connectPending = false, false, false, false
		k.begin, k.end, k.taken, k.inFlight = 0, 0, 0, 0
	}
	k.unbind()
	k.state = unconnected
	s.notify(k, stateEdge)
}

// closeConn tells the peer that a socket is closed.
func (s *stack) closeConn(c *conn) {
	k := c.socket
	switch aborts := k.options[lingers] != 0 && k.options[lingerTime] == 0; {
	case k.state == connecting: // Send nothing: the reply to the dial will find no socket.
	case aborts, c.hasUnread():
		s.emit(c, Event{Kind: shm.FrameReset})
	case !k.writeShut:
		s.emit(c, Event{Kind: shm.FrameEnd})
	}
	s.removeConn(c)
}
