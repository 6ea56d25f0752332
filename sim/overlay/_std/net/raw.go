// Added to package net by windtunnel: syscall.RawConn for connections in memory. Programs use it to set options, and to
// read and write with system calls of their own.

package net

import (
	"internal/poll"
	"os"
	"syscall"
)

// memoryReal is a real socket. If it is connected, what is written to peer can be read from it.
type memoryReal struct{ socket, peer int }

// memoryRealAddress is on loopback, and has ports of its own. Other programs may use up those of 127.0.0.1, and a run
// would then differ from the next one.
var memoryRealAddress = [4]byte{127, 87, 84, 1}

// newMemoryReal opens a socket that looks like fd. A connection over loopback is one of the socket with itself.
func newMemoryReal(fd *netFD) (*memoryReal, error) {
	kind := fd.sotype | syscall.SOCK_CLOEXEC
	if fd.isConnected && fd.memory.unix {
		pair, err := syscall.Socketpair(fd.family, kind|syscall.SOCK_NONBLOCK, 0)
		if err != nil {
			return nil, os.NewSyscallError("socketpair", err)
		}
		return &memoryReal{pair[0], pair[1]}, nil
	}
	socket, err := socketFunc(fd.family, kind, 0)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	r := &memoryReal{socket, -1}
	if fd.isConnected {
		r.peer = socket
		reset := &syscall.Linger{Onoff: 1} // the system keeps its address for a minute otherwise
		syscall.SetsockoptLinger(socket, syscall.SOL_SOCKET, syscall.SO_LINGER, reset)
		err = syscall.Bind(socket, &syscall.SockaddrInet4{Addr: memoryRealAddress})
		var address syscall.Sockaddr
		if err == nil {
			address, err = syscall.Getsockname(socket)
		}
		if err == nil {
			err = syscall.Connect(socket, address)
		}
	}
	if err == nil {
		err = syscall.SetNonblock(socket, true)
	}
	if err != nil {
		r.close()
		return nil, os.NewSyscallError("connect", err)
	}
	return r, nil
}

func (r *memoryReal) close() {
	if r == nil {
		return
	}
	syscall.Close(r.socket)
	if r.peer >= 0 && r.peer != r.socket {
		syscall.Close(r.peer)
	}
}

// memoryControl calls f with a real socket. It is the same one each time, so that options which were set can be read.
// Programs look there, too, whether an idle connection has ended or has data that nobody has asked for.
func (fd *netFD) memoryControl(f func(uintptr)) (err error) {
	s := fd.memory
	s.in.mu.Lock()
	closed, ended, waiting := s.closed, s.in.writerClosed, len(s.in.data) > 0
	var first [1]byte
	copy(first[:], s.in.data)
	s.in.mu.Unlock()
	if closed {
		return poll.ErrNetClosing
	}
	if s.real == nil {
		if s.real, err = newMemoryReal(fd); err != nil {
			seededNote("a socket that the machine did not have: " + err.Error())
			return err
		}
	}
	if waiting {
		syscall.Write(s.real.peer, first[:])
	} else if ended {
		syscall.Shutdown(s.real.peer, syscall.SHUT_WR)
	}
	for visible := !waiting && !ended; !visible; { // the system may take a moment
		_, _, err := syscall.Recvfrom(s.real.socket, first[:], syscall.MSG_PEEK)
		visible = err != syscall.EAGAIN
	}
	options := s.getOptions()
	options.exchange(s.real.socket, fd.sotype == syscall.SOCK_STREAM && !s.unix, func() { f(uintptr(s.real.socket)) })
	s.setOptions(func(o *memoryOptions) { o.Timeouts = options.Timeouts })
	if waiting && len(memoryDrain(s.real.socket)) == 0 { // f has read it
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
		return memoryNoRawDatagrams()
	}
	q := fd.memory.in
	for {
		q.mu.Lock()
		closed, passed, ended, data := fd.memory.closed, q.readDeadline.passed, q.writerClosed || q.readerShut, q.data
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
		if ended {
			syscall.Shutdown(pair[1], syscall.SHUT_WR)
		}
		done := f(uintptr(pair[0]))
		left := memoryDrain(pair[0])
		q.unread(left)
		q.mu.Lock()
		q.took(len(data) - len(left))
		q.mu.Unlock()
		syscall.Close(pair[0])
		syscall.Close(pair[1])
		if done {
			return nil
		}
		q.mu.Lock()
		for len(q.data) <= len(data) && !q.readerClosed && !q.readerShut && !q.writerClosed && !q.readDeadline.passed {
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
		return memoryNoRawDatagrams()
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
		closed, passed, gone := fd.memory.isClosed(), q.writeDeadline.passed, q.readerClosed || q.writerClosed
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
		}
		done := f(uintptr(pair[0]))
		syscall.Close(pair[0])
		if !gone {
			written := memoryDrain(pair[1])
			syscall.Close(pair[1])
			q.mu.Lock()
			q.add(written)
			q.mu.Unlock()
			q.changed.Broadcast()
		}
		if done {
			return nil
		}
	}
}

// memoryNoRawDatagrams is the error for programs that receive or send datagrams with system calls of their own.
func memoryNoRawDatagrams() error {
	seededNote("refused system calls on a datagram socket")
	return syscall.EOPNOTSUPP
}
