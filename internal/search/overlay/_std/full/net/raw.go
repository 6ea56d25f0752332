// Added to package net by windtunnel: syscall.RawConn for connections in memory. Programs use it to set options, and to
// read and write with system calls of their own.

package net

import (
	"internal/poll"
	"os"
	"syscall"
	"time"
)

// memoryReal is a real socket that stands in for a socket in memory. What is written to peer can be read from it.
type memoryReal struct {
	socket, peer int
	users        int // a reference count: the socket in memory, and each running call of its syscall.RawConn
}

// memoryRealAddress is the loopback address of these real sockets. Other programs may use up the ports of 127.0.0.1,
// and a run would then differ from the next one. windtunnel's seccomp firewall knows this address.
var memoryRealAddress = [4]byte{127, 87, 84, 1}

// memoryRealInTables is memoryRealAddress as /proc/net shows it. A listener there is another run, not a real server.
const memoryRealInTables = "0154577F"

// newMemoryReal opens a socket that looks like fd.
func newMemoryReal(fd *netFD) (*memoryReal, error) {
	s, kind := fd.memory, fd.sotype|syscall.SOCK_CLOEXEC
	if fd.isConnected && s.unix {
		pair, err := syscall.Socketpair(fd.family, kind|syscall.SOCK_NONBLOCK, 0)
		return &memoryReal{pair[0], pair[1], 1}, os.NewSyscallError("socketpair", err)
	}
	if s.out == nil { // not a connection: a listener or a datagram socket
		kind |= syscall.SOCK_NONBLOCK
	}
	socket, err := memoryPlaceholder(fd.family, kind)
	switch {
	case err != nil:
		return nil, os.NewSyscallError("socket", err)
	case s.hasDescriptor():
		s.getOptions().store(socket, fd.sotype)
		return &memoryReal{socket, -1, 1}, os.NewSyscallError("socket", memoryAddDescriptor(socket, fd, false))
	case s.unix:
		return &memoryReal{socket, -1, 1}, nil
	}
	peer, err := memoryConnectPeer(socket)
	if err != nil {
		syscall.Close(socket)
		return nil, os.NewSyscallError("connect", err)
	}
	return &memoryReal{socket, peer, 1}, nil
}

// memoryConnectPeer connects a socket over loopback, and returns the other end.
func memoryConnectPeer(socket int) (peer int, err error) {
	listener, err := memoryPlaceholder(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC)
	if err != nil {
		return -1, err
	}
	defer syscall.Close(listener)
	reset := &syscall.Linger{Onoff: 1} // the system keeps an address for a minute otherwise
	for _, s := range []int{socket, listener} {
		syscall.SetsockoptLinger(s, syscall.SOL_SOCKET, syscall.SO_LINGER, reset)
		if err := syscall.Bind(s, &syscall.SockaddrInet4{Addr: memoryRealAddress}); err != nil {
			return -1, err
		}
	}
	if err := syscall.Listen(listener, 1); err != nil {
		return -1, err
	}
	address, err := syscall.Getsockname(listener)
	if err != nil {
		return -1, err
	}
	if err := syscall.Connect(socket, address); err != nil {
		return -1, err
	}
	syscall.SetNonblock(socket, true)
	peer, _, err = syscall.Accept4(listener, syscall.SOCK_CLOEXEC|syscall.SOCK_NONBLOCK)
	return peer, err
}

// memoryAcquire returns the real socket, which stays open until release. It is the same each time, so that its options
// persist. It takes no lock, because that would add a point at which the search can delay the goroutine.
//
//go:norace
func (fd *netFD) memoryAcquire() (socket, peer int, err error) {
	s := fd.memory
	if s.closed {
		return -1, -1, poll.ErrNetClosing
	}
	if s.real == nil {
		opened, err := newMemoryReal(fd)
		if err != nil {
			seededNote("a socket that the machine did not have: " + err.Error())
			return -1, -1, err
		}
		s.real = opened
	}
	s.real.users++
	return s.real.socket, s.real.peer, nil
}

//go:norace
func (s *memorySocket) release() {
	r := s.real
	if r == nil {
		return
	}
	r.users--
	if r.users > 0 {
		return
	}
	syscall.Close(r.socket)
	if r.peer >= 0 {
		syscall.Close(r.peer)
	}
}

// memoryControl calls f with the real socket. Programs use Control to check an idle connection for EOF or unexpected
// data, so the real socket is first given the EOF or the first unread byte.
func (fd *netFD) memoryControl(f func(uintptr)) error {
	s := fd.memory
	s.in.mu.Lock()
	ended, waiting := s.in.writerClosed, len(s.in.data) > 0
	var first [1]byte
	copy(first[:], s.in.data)
	s.in.mu.Unlock()
	socket, peer, err := fd.memoryAcquire()
	if err != nil {
		return err
	}
	defer s.release()
	if s.out == nil {
		f(uintptr(socket))
		return nil
	}
	if waiting {
		syscall.Write(peer, first[:])
	} else if ended {
		syscall.Shutdown(peer, syscall.SHUT_WR)
	}
	for visible := !waiting && !ended; !visible; { // the kernel may take a moment to deliver it
		_, _, err := syscall.Recvfrom(socket, first[:], syscall.MSG_PEEK)
		visible = err != syscall.EAGAIN
	}
	s.getOptions().store(socket, fd.sotype)
	f(uintptr(socket))
	s.setOptions(func(o *memoryOptions) { o.load(socket, fd.sotype) })
	if waiting && len(memoryDrain(socket)) == 0 { // f has read it
		s.in.mu.Lock()
		s.in.data = s.in.data[min(1, len(s.in.data)):]
		s.in.mu.Unlock()
	}
	return nil
}

// memoryPair returns two connected sockets that do not block.
func memoryPair() ([2]int, error) {
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC|syscall.SOCK_NONBLOCK, 0)
	return pair, os.NewSyscallError("socketpair", err)
}

// memoryResetPair makes the first socket read ECONNRESET after its data: the second one is closed with unread data.
func memoryResetPair(pair *[2]int) {
	syscall.Write(pair[0], []byte{0})
	syscall.Close(pair[1])
	pair[1] = -1
}

// memoryDrain returns what can be read from a socket now.
func memoryDrain(socket int) []byte {
	var data []byte
	var part [4 << 10]byte
	for {
		n, err := syscall.Read(socket, part[:])
		if n <= 0 || err != nil {
			return data
		}
		data = append(data, part[:n]...)
	}
}

// memoryRawRead calls f with a real socket from which the received data can be read, again and again until f is done.
// Data that f leaves there is read next.
func (fd *netFD) memoryRawRead(f func(uintptr) bool) error {
	if fd.memory.out == nil {
		return fd.memoryRawDatagrams(f, fd.memory.awaitArrival)
	}
	q := fd.memory.in
	for {
		q.mu.Lock()
		closed, passed := fd.memory.closed, fd.memory.readDeadline.passed
		data, ended, reset := q.data, q.writerClosed || q.readerShut, q.reset
		q.data = nil
		q.mu.Unlock()
		if closed {
			return poll.ErrNetClosing
		}
		if passed {
			q.unread(data)
			return poll.ErrDeadlineExceeded
		}
		pair, err := memoryPair()
		if err != nil {
			return err
		}
		syscall.Write(pair[1], data)
		if reset {
			memoryResetPair(&pair)
		} else if ended {
			syscall.Shutdown(pair[1], syscall.SHUT_WR)
		}
		done := f(uintptr(pair[0]))
		pending, _ := syscall.GetsockoptInt(pair[0], syscall.SOL_SOCKET, syscall.SO_ERROR)
		left := memoryDrain(pair[0])
		q.unread(left)
		q.mu.Lock()
		q.took(len(data) - len(left)) // for flow control: the program has read these bytes
		q.reset = q.reset && (!reset || pending != 0)
		q.mu.Unlock()
		syscall.Close(pair[0])
		syscall.Close(pair[1])
		if done {
			return nil
		}
		q.mu.Lock()
		for len(q.data) <= len(data) && !q.readerClosed && !q.readerShut && !q.writerClosed &&
			!fd.memory.readDeadline.passed {
			q.changed.Wait()
		}
		q.mu.Unlock()
	}
}

// unread puts data back before the rest.
func (q *memoryQueue) unread(data []byte) {
	q.mu.Lock()
	q.data = append(data, q.data...)
	q.mu.Unlock()
	q.changed.Broadcast()
}

// memoryRawWrite calls f with a real socket, and sends what f writes there.
func (fd *netFD) memoryRawWrite(f func(uintptr) bool) error {
	if fd.memory.out == nil {
		return fd.memoryRawDatagrams(f, fd.memory.awaitRoom)
	}
	q := fd.memory.out
	for {
		q.mu.Lock()
		for q.writing {
			q.awaitTurn()
		}
		for q.room() <= 0 && !q.readerClosed && !q.writerClosed && !q.writeDeadline.passed {
			q.changed.Wait()
		}
		closed, passed := fd.memory.isClosed(), q.writeDeadline.passed
		gone := q.writerClosed || q.readerClosed && q.answered // answered: the writer was told that the reader closed
		q.mu.Unlock()
		if closed {
			return poll.ErrNetClosing
		}
		if passed {
			return poll.ErrDeadlineExceeded
		}
		pair, err := memoryPair()
		if err != nil {
			return err
		}
		if gone {
			syscall.Close(pair[1])
			if !fd.memory.unix {
				fd.memory.in.takeReset()
			}
		}
		done := f(uintptr(pair[0]))
		syscall.Close(pair[0])
		if !gone {
			written := memoryDrain(pair[1])
			syscall.Close(pair[1])
			q.mu.Lock()
			if len(written) > 0 && !fd.memory.provokesReset() {
				q.add(written, !fd.memory.unix)
			}
			q.mu.Unlock()
			q.changed.Broadcast()
		}
		if done {
			return nil
		}
	}
}

// memoryRawDatagrams calls f with the descriptor of a UDP socket, again and again until f is done. await returns when
// the next call is due. It gets its own previous result, and -1 at first.
func (fd *netFD) memoryRawDatagrams(f func(uintptr) bool, await func(previous int) (int, error)) error {
	if fd.memory.unix {
		return memoryRefuseCall("system calls on a unixgram socket")
	}
	socket, _, err := fd.memoryAcquire()
	if err != nil {
		return err
	}
	defer fd.memory.release()
	for state := -1; ; {
		if state, err = await(state); err != nil || f(uintptr(socket)) {
			return err
		}
	}
}

// awaitArrival waits until the number of arrivals differs from known, and returns the new number.
func (s *memorySocket) awaitArrival(known int) (int, error) {
	q := s.in
	q.mu.Lock()
	defer q.mu.Unlock()
	for ; ; q.changed.Wait() {
		switch {
		case s.closed:
			return 0, poll.ErrNetClosing
		case s.readDeadline.passed:
			return 0, poll.ErrDeadlineExceeded
		case q.arrivals != known:
			return q.arrivals, nil
		}
	}
}

// awaitRoom lets some time pass before each further attempt to send: a datagram socket always has room.
func (s *memorySocket) awaitRoom(previous int) (int, error) {
	if previous >= 0 {
		time.Sleep(time.Millisecond)
	}
	return 0, s.sendError(0)
}
