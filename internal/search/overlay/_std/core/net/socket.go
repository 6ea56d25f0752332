// Added to package net by windtunnel: connections and datagrams over loopback are served in memory while a seeded test
// runs. Other addresses are refused, unless the run allows them.

package net

import (
	shm "internal/goos"
	"internal/poll"
	"io"
	"os"
	"sync"
	"syscall"
	"time"
	_ "unsafe"
)

//go:linkname seededInBubble runtime.seededInBubble
func seededInBubble() bool

//go:linkname seededAllowsOutside runtime.seededAllowsOutside
func seededAllowsOutside() bool

//go:linkname seededRealSockets runtime.seededRealSockets
func seededRealSockets() bool

//go:linkname seededPoint runtime.seededPoint
func seededPoint()

//go:linkname seededFirstModel runtime.seededFirstModel
func seededFirstModel() bool

//go:linkname seededOutsideBubble runtime.seededOutsideBubble
//go:noescape
func seededOutsideBubble(f func())

//go:linkname seededNote runtime.seededNote
func seededNote(line string)

const (
	memoryFirstPort  = 20000
	memoryBuffer     = 64 << 10 // bytes that are sent and not yet read
	memorySentPoints = 8        // the scheduling points after each send
)

// memorySocket is the state of a netFD that is served in memory: a connection, a listener or a datagram socket.
type memorySocket struct {
	in  *memoryQueue
	out *memoryQueue // the peer's in; nil unless it is a connection
	key string       // the key in memoryNetwork; empty for a connection

	peer   *memorySocket // the socket to which a unixgram socket is connected
	unix   bool
	closed bool
	abort  bool        // SetLinger(0): Close resets the connection
	real   *memoryReal // a real socket for the program's system calls; nil until one is needed

	readDeadline memoryDeadline // in.mu guards it
	sendDeadline time.Time      // the write deadline of a datagram socket
}

// isClosed reports whether Close has begun. From then on every call fails, as with a real socket, though Close has
// several scheduling points. It takes no lock, which would be another point. Only one goroutine runs at a time.
//
//go:norace
func (s *memorySocket) isClosed() bool { return s.closed }

// refusesSettings reports whether deadlines, options and shutdowns fail. In replays of failure files from version 1 of
// the simulator they succeed even after Close, because the recorded delays count the points of these calls.
func (s *memorySocket) refusesSettings() bool { return s.isClosed() && !seededFirstModel() }

// memoryQueue is what waits to be read: bytes, connections to accept, or datagrams.
type memoryQueue struct {
	mu             sync.Mutex
	changed        sync.Cond
	data           []byte
	splits         *memorySplits // nil until a write is split
	connections    []*netFD
	datagrams      []memoryDatagram
	writerClosed   bool
	reset          bool // the reader has not yet been notified that the writer has ended the connection by an error
	readerClosed   bool
	readerShut     bool // set by CloseRead: the reader gets what has arrived, and does not wait for more
	writing        bool // a write has begun and is not finished: see memoryTurn
	waitingWriters int
	copies         int             // further sockets that read from this queue: see memoryCopy
	options        memoryOptions   // the options of the sockets that read from this queue
	idle           bool            // a TCP socket does not listen yet; memoryNetwork guards it
	boundToIPv6    bool            // bound to a specific IPv6 address, which rules out IPv4
	arrivals       int             // the number of datagrams and refusals so far
	buffers        [2]int          // the buffer sizes of the writer and the reader, in bytes, if they are set
	answered       bool            // the writer was notified that the reader is closed
	timedOut       bool            // the connection has ended by a timeout, not by a reset
	refused        bool            // a datagram had no receiver
	node           *nodeConnection // set only for a connection to another node
	sent           int             // bytes sent that the other node has not yet reported as read
	taken          int             // bytes read here and not yet reported to the other node
	writeDeadline  memoryDeadline
}

type memoryDeadline struct {
	timer   *time.Timer
	version int // counts the changes of the deadline, so that the timer of a replaced deadline does nothing
	passed  bool
}

func newMemoryQueue() *memoryQueue {
	q := &memoryQueue{}
	q.changed.L = &q.mu
	return q
}

func (q *memoryQueue) setDeadline(d *memoryDeadline, t time.Time) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if d.timer != nil {
		d.timer.Stop()
	}
	d.version++
	d.timer, d.passed = nil, false
	if t.IsZero() {
		return nil
	}
	wait := time.Until(t)
	if wait <= 0 {
		d.passed = true
		q.changed.Broadcast()
		return nil
	}
	version := d.version
	expire := func() {
		q.mu.Lock()
		d.passed = d.passed || d.version == version
		q.mu.Unlock()
		q.changed.Broadcast()
	}
	seededOutsideBubble(func() { d.timer = time.AfterFunc(wait, expire) })
	return nil
}

func (s *memorySocket) setReadDeadline(t time.Time) error {
	if s.refusesSettings() {
		return poll.ErrNetClosing
	}
	return s.in.setDeadline(&s.readDeadline, t)
}

//go:norace
func (s *memorySocket) setWriteDeadline(t time.Time) error {
	switch {
	case s.refusesSettings():
		return poll.ErrNetClosing
	case s.out == nil:
		s.sendDeadline = t
		return nil
	}
	return s.out.setDeadline(&s.out.writeDeadline, t)
}

// shutdownError returns the result of CloseRead and CloseWrite: they fail when a TCP connection has ended. It takes no
// lock, which would be another point.
//
//go:norace
func (s *memorySocket) shutdownError() error {
	if s.unix || s.out == nil || seededFirstModel() {
		return nil
	}
	if s.out.readerClosed && s.out.answered || s.out.node == nil && s.in.writerClosed && s.out.writerClosed {
		return os.NewSyscallError("shutdown", syscall.ENOTCONN)
	}
	return nil
}

// shutRead is CloseRead. The peer of a TCP connection does not notice it.
func (s *memorySocket) shutRead() error {
	if s.refusesSettings() {
		return poll.ErrNetClosing
	}
	q, err := s.in, s.shutdownError()
	q.mu.Lock()
	q.readerShut = true
	if s.unix {
		q.readerClosed, q.answered = true, true
	}
	q.mu.Unlock()
	q.changed.Broadcast()
	return err
}

// shutWrite is CloseWrite.
func (s *memorySocket) shutWrite() error {
	if s.refusesSettings() {
		return poll.ErrNetClosing
	}
	err := s.shutdownError()
	s.closeWrite()
	return err
}

func (s *memorySocket) closeRead() {
	q := s.in
	q.mu.Lock()
	waiting := q.connections
	q.readerClosed, q.connections = true, nil
	if s.readDeadline.timer != nil {
		s.readDeadline.timer.Stop()
	}
	q.mu.Unlock()
	q.changed.Broadcast()
	for _, fd := range waiting {
		fd.memory.reset()
		fd.memory.close()
	}
}

func (s *memorySocket) closeWrite() {
	if s.out == nil {
		return
	}
	q := s.out
	q.mu.Lock()
	ends := q.node != nil && !q.writerClosed && !q.answered
	q.writerClosed = true
	if q.writeDeadline.timer != nil {
		q.writeDeadline.timer.Stop()
	}
	q.mu.Unlock()
	if ends {
		q.node.send(shm.FrameEnd, 0, nil)
	}
	q.changed.Broadcast()
}

// reset makes the peer's next call fail, after it has read what was sent. If the write side of a TCP connection was
// already closed, the peer keeps reading EOF.
func (s *memorySocket) reset() {
	if node := s.out.node; node != nil {
		node.send(shm.FrameReset, 0, nil)
		s.out.mu.Lock()
		s.out.answered = true // no orderly end follows
		s.out.mu.Unlock()
		return
	}
	s.out.mu.Lock()
	s.out.reset = s.out.reset || s.unix || !s.out.writerClosed
	s.out.mu.Unlock()
	s.in.mu.Lock()
	s.in.answered = true
	s.in.mu.Unlock()
}

func (s *memorySocket) close() error {
	s.in.mu.Lock()
	closed, unread := s.closed, len(s.in.data) > 0
	shared := !closed && s.in.copies > 0
	if shared {
		s.in.copies--
	}
	s.closed = true
	s.in.answered = s.in.answered || s.unix
	s.in.mu.Unlock()
	if closed {
		return poll.ErrNetClosing
	}
	if s.out != nil && (unread || s.abort) {
		s.reset()
	}
	if shared {
		s.in.changed.Broadcast()
	} else {
		s.closeRead()
	}
	s.closeWrite()
	if s.in.node != nil {
		s.in.node.forget()
	}
	memoryNetwork.Lock()
	memoryUnbind(s)
	memoryNetwork.Unlock()
	s.release() // gives up its use of s.real
	return nil
}

// setLinger makes close reset the connection if sec is 0.
func (s *memorySocket) setLinger(sec int) error {
	if s.refusesSettings() {
		return poll.ErrNetClosing
	}
	s.abort = sec == 0 && !s.unix
	return nil
}

func (fd *netFD) memoryRead(p []byte) (int, error) {
	switch s := fd.memory; {
	case s.out != nil || len(p) == 0:
		return s.read(p)
	case fd.sotype == syscall.SOCK_STREAM:
		return 0, os.NewSyscallError(readSyscallName, syscall.ENOTCONN)
	}
	n, _, _, err := fd.memoryReceive(readSyscallName, p, nil, nil)
	return n, err
}

func (s *memorySocket) read(p []byte) (int, error) {
	q := s.in
	q.mu.Lock()
	defer q.mu.Unlock()
	for ; ; q.changed.Wait() {
		switch {
		case s.closed:
			return 0, poll.ErrNetClosing
		case len(p) == 0:
			return 0, nil
		case s.readDeadline.passed:
			return 0, poll.ErrDeadlineExceeded
		case len(q.data) > 0:
			n := copy(p, q.data[:q.readable(len(p))])
			q.data = q.data[n:]
			q.took(n)
			q.changed.Broadcast()
			q.pauseReader()
			return n, nil
		case q.reset:
			q.reset = false
			return 0, os.NewSyscallError(readSyscallName, q.resetError())
		case q.writerClosed || q.readerShut:
			return 0, io.EOF
		}
	}
}

// took records that the program has read n bytes. A remote peer is notified after each quarter of memoryBuffer.
// The queue is locked.
func (q *memoryQueue) took(n int) {
	if q.node == nil {
		return
	}
	if n > 0 && len(q.data) == 0 {
		q.node.send(shm.FrameUnread, 0, nil) // port 0: no unread data is left
	}
	q.taken += n
	if q.taken >= memoryBuffer/4 {
		q.node.send(shm.FrameTaken, uint64(q.taken), nil)
		q.taken = 0
	}
}

//go:norace
func (q *memoryQueue) isIdle() bool { return q.idle }

func (s *memorySocket) accept() (*netFD, error) {
	q := s.in
	q.mu.Lock()
	defer q.mu.Unlock()
	for ; ; q.changed.Wait() {
		switch {
		case s.closed:
			return nil, poll.ErrNetClosing
		case s.readDeadline.passed:
			return nil, poll.ErrDeadlineExceeded
		case q.isIdle():
			return nil, os.NewSyscallError("accept4", syscall.EINVAL)
		case len(q.connections) > 0:
			fd := q.connections[0]
			q.connections = q.connections[1:]
			return fd, nil
		}
	}
}
