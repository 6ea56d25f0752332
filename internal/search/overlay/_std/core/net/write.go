// Added to package net by windtunnel: writes to sockets in memory.

package net

import (
	shm "internal/goos"
	"internal/poll"
	"slices"
	"syscall"
)

// memorySent is called when data was sent. A real goroutine is likelier to be preempted in a system call than at a
// lock, so a send ends with several scheduling points.
func memorySent() {
	for range memorySentPoints {
		seededPoint()
	}
}

// memoryTurn is the state of one Write or writev. Other writes to the socket wait until all its parts are written.
type memoryTurn struct {
	more bool // another buffer follows
	lost bool // the write has reset the connection, but still succeeds
	held bool // the write has set memoryQueue.writing
}

func (fd *netFD) memoryWrite(p []byte) (int, error) { return fd.memoryWritePart(p, &memoryTurn{}) }

func (fd *netFD) memoryWriteBuffers(v *Buffers) (n int64, err error) {
	if fd.memory.out == nil && len(*v) > 1 { // The socket is no connection, so the buffers form one datagram.
		var all []byte
		for _, part := range *v {
			all = append(all, part...)
		}
		k, err := fd.memoryWrite(all)
		v.consume(int64(k))
		return int64(k), err
	}
	var turn memoryTurn
	for len(*v) > 0 && err == nil {
		turn.more = slices.ContainsFunc((*v)[1:], func(later []byte) bool { return len(later) > 0 })
		var k int
		k, err = fd.memoryWritePart((*v)[0], &turn)
		v.consume(int64(k))
		n += int64(k)
	}
	return n, err
}

func (fd *netFD) memoryWritePart(p []byte, turn *memoryTurn) (int, error) {
	if _, unix := fd.laddr.(*UnixAddr); unix && fd.memory.out == nil {
		return fd.memorySendUnix(p, nil)
	}
	if fd.memory.out == nil {
		n, _, err := fd.memorySendTo(writeSyscallName, p, nil, nil)
		return n, err
	}
	n, err := fd.memory.write(p, turn)
	if err == syscall.EPIPE && !fd.memory.unix {
		err = fd.memory.in.takeReset()
	}
	memorySent()
	return n, wrapSyscallError(writeSyscallName, err)
}

// takeReset returns the error by which the connection has ended if no call has returned it yet, and otherwise EPIPE.
func (q *memoryQueue) takeReset() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.reset {
		return syscall.EPIPE
	}
	q.reset = false
	return q.resetError()
}

func (q *memoryQueue) resetError() error {
	if q.timedOut {
		return syscall.ETIMEDOUT
	}
	return syscall.ECONNRESET
}

// room returns how many bytes can be written. The queue is locked.
func (q *memoryQueue) room() int { return q.capacity() - len(q.data) - q.sent }

// add queues written bytes for the reader, which is in this process or on another node. The queue is locked.
func (q *memoryQueue) add(p []byte, overTCP bool) {
	if q.node == nil {
		q.arrive(p, overTCP)
		return
	}
	q.sent += len(p)
	q.node.sendCallers() // sends the writer's stack, if the host has asked for it
	q.node.send(shm.FrameData, 0, p)
}

func (s *memorySocket) write(p []byte, turn *memoryTurn) (n int, err error) {
	q := s.out
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.writing && !turn.held {
		q.awaitTurn()
	}
	q.writing = true
	n, err = s.writeInTurn(p, turn)
	turn.held = turn.more && err == nil
	q.writing = turn.held
	if !q.writing && q.waitingWriters > 0 {
		q.changed.Broadcast()
	}
	return n, err
}

// awaitTurn waits until another write may have finished. The queue is locked.
func (q *memoryQueue) awaitTurn() {
	q.waitingWriters++
	q.changed.Wait()
	q.waitingWriters--
}

// writeInTurn writes p while no other write to the socket is in progress, and waits for room. The queue is locked.
func (s *memorySocket) writeInTurn(p []byte, turn *memoryTurn) (n int, err error) {
	q := s.out
	for {
		room := q.room()
		switch {
		case s.isClosed():
			return n, poll.ErrNetClosing
		case turn.lost:
			return len(p), nil
		case q.writeDeadline.passed:
			return n, poll.ErrDeadlineExceeded
		case q.writerClosed, q.readerClosed && q.answered: // answered: the writer knows that the reader is closed
			return n, syscall.EPIPE
		case len(p) == 0:
			return n, nil
		case s.provokesReset():
			turn.lost = true
			return n + len(p), nil
		case room > 0:
			part := min(room, len(p))
			q.add(p[:part], !s.unix)
			p, n = p[part:], n+part
			q.changed.Broadcast()
		default:
			q.changed.Wait()
		}
	}
}

// provokesReset reports whether a write now resets the connection, and records that. It does if the peer is closed, or
// is on this machine and has called CloseRead and CloseWrite. As on Linux, that write succeeds. Only s.out is locked.
//
//go:norace
func (s *memorySocket) provokesReset() bool {
	q := s.out
	if !q.readerClosed && q.readerShut && s.in.writerClosed { // readerShut is set by CloseRead.
		q.readerClosed, q.writerClosed, q.reset = true, true, true
	}
	q.answered = q.answered || q.readerClosed
	return q.readerClosed
}
