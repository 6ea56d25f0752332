package network

import (
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// ownSocket returns a socket that is bound to a port of all addresses.
func ownSocket(kind, port int) int {
	fd := must(syscall.Socket(syscall.AF_INET6, kind, 0))
	must(0, syscall.Bind(fd, &syscall.SockaddrInet6{Port: port}))
	return fd
}

// servesOwnListener makes its listener as the package reuseport of fasthttp does.
func servesOwnListener() {
	fd := ownSocket(syscall.SOCK_STREAM, 80)
	must(0, syscall.Listen(fd, 16))
	file := os.NewFile(uintptr(fd), "listener")
	time.Sleep(2 * time.Second) // a connection waits for it
	l := must(net.FileListener(file))
	file.Close()
	for {
		conn := must(l.Accept())
		io.WriteString(conn, "hello")
		conn.Close()
	}
}

func TestAListenerFromSystemCallsServesOtherNodes(t *testing.T) {
	cluster.New(t).StartFunc("a", servesOwnListener)
	time.Sleep(time.Second)
	for range 2 {
		if got, err := io.ReadAll(must(net.Dial("tcp", "a:80"))); string(got) != "hello" {
			t.Errorf("read %q: %v", got, err)
		}
	}
}

// echoes serves datagrams by blocking system calls. Each is made by a new goroutine at another depth, so that its stack
// moves during some.
func echoes() {
	fd := ownSocket(syscall.SOCK_DGRAM, 7)
	var echo func(depth int)
	echo = func(depth int) {
		if depth > 0 {
			echo(depth - 1)
			return
		}
		var b [100]byte
		n, from, err := syscall.Recvfrom(fd, b[:], 0)
		must(0, err)
		must(0, syscall.Sendto(fd, b[:n], 0, from))
	}
	for depth := 0; ; depth++ {
		done := make(chan struct{})
		go func() { echo(depth); close(done) }()
		<-done
	}
}

func TestDatagramsPassSystemCallsBetweenNodes(t *testing.T) {
	cluster.New(t).StartFunc("a", echoes)
	time.Sleep(time.Second)
	conn := must(net.Dial("udp", "a:7")).(*net.UDPConn)
	conn.SetDeadline(time.Now().Add(time.Minute))
	for i := range 50 {
		fmt.Fprint(conn, i)
		var b [100]byte
		var n int
		var err error
		must(0, must(conn.SyscallConn()).Read(func(fd uintptr) bool {
			n, _, _, _, err = syscall.Recvmsg(int(fd), b[:], nil, 0)
			return err != syscall.EAGAIN
		}))
		if err != nil || string(b[:n]) != fmt.Sprint(i) {
			t.Fatalf("datagram %d: %q, %v", i, b, err)
		}
	}
}

func TestCloseEndsAWaitForDatagrams(t *testing.T) {
	conn := must(net.ListenUDP("udp", nil))
	time.AfterFunc(time.Second, func() { conn.Close() })
	err := must(conn.SyscallConn()).Read(func(fd uintptr) bool {
		_, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), 0)
		return err != syscall.EAGAIN
	})
	if err == nil || err.(*net.OpError).Err != net.ErrClosed {
		t.Error(err)
	}
}

func TestAReceiveTimeoutTakesVirtualTime(t *testing.T) {
	fd, began := ownSocket(syscall.SOCK_DGRAM, 7), time.Now()
	must(0, syscall.SetsockoptTimeval(fd, syscall.SOL_SOCKET, syscall.SO_RCVTIMEO, &syscall.Timeval{Sec: 60}))
	_, _, err := syscall.Recvfrom(fd, make([]byte, 1), 0)
	if took := time.Since(began).Round(time.Second); err != syscall.EAGAIN || took != time.Minute {
		t.Errorf("%v after %v", err, took)
	}
}

func TestCallsThatAreNotSimulatedAreRefused(t *testing.T) {
	fd := ownSocket(syscall.SOCK_STREAM, 80)
	connecting := syscall.Connect(fd, &syscall.SockaddrInet6{Port: 81})
	_, _, accepting := syscall.Accept(fd)
	polling := syscall.EpollCtl(must(syscall.EpollCreate1(0)), syscall.EPOLL_CTL_ADD, fd, &syscall.EpollEvent{})
	if connecting != syscall.EPERM || accepting != syscall.EPERM || polling != syscall.EPERM {
		t.Error(connecting, accepting, polling)
	}
}
