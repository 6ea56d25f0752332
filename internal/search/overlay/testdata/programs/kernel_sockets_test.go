package programs

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"
)

// These tests run under a schedule, and as usual with the sockets of the kernel.

func wants(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("%v, want %v", err, want)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func connectTCP(t *testing.T) (client, server *net.TCPConn) {
	a, b := connect(t, "tcp", "127.0.0.1:0")
	t.Cleanup(func() { a.Close(); b.Close() })
	return a.(*net.TCPConn), b.(*net.TCPConn)
}

func listenWith(t *testing.T, config net.ListenConfig, network, address string) net.Listener {
	t.Helper()
	l, err := config.Listen(context.Background(), network, address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

// It needs delays to find anything.
func TestSocketCallsAreAtomic(t *testing.T) {
	t.Run("concurrent writes", func(t *testing.T) {
		client, server := connectTCP(t)
		var writers sync.WaitGroup
		for _, letter := range []byte("ab") {
			writers.Go(func() { client.Write(bytes.Repeat([]byte{letter}, 200_000)) })
			writers.Go(func() { (&net.Buffers{{letter + 2}, {letter + 2}, nil}).WriteTo(client) })
		}
		go func() { writers.Wait(); client.CloseWrite() }()
		got, err := io.ReadAll(server)
		parts := 1
		for i := 1; i < len(got); i++ {
			if got[i] != got[i-1] {
				parts++
			}
		}
		if err != nil || parts != 4 || len(got) != 400_004 {
			t.Errorf("4 writes arrive in %d parts of %d bytes: %v", parts, len(got), err)
		}
	})
	t.Run("write after close", func(t *testing.T) {
		client, _ := connectTCP(t)
		go client.Close()
		wants(t, errorOf(client.Read(make([]byte, 1))), net.ErrClosed)
		wants(t, errorOf(client.Write([]byte("late"))), net.ErrClosed)
	})
	t.Run("dial during close", func(t *testing.T) {
		l := listenWith(t, net.ListenConfig{}, "tcp", "127.0.0.1:0")
		go l.Close()
		if client, err := net.Dial("tcp", l.Addr().String()); err == nil {
			defer client.Close()
			client.Write([]byte("anybody?"))
			client.SetDeadline(time.Now().Add(time.Minute))
			if _, err := client.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) {
				t.Error("nobody accepts or resets the connection")
			}
		}
	})
}

func TestSocketsAsOnLinux(t *testing.T) {
	t.Run("half close", halfClose)
	t.Run("state", stateAfterPeerCloses)
	t.Run("closed", closedConnection)
	t.Run("buffers", largeBuffers)
	t.Run("control", controlAndReusePort)
	t.Run("families", addressFamilies)
	t.Run("file", listenerFile)
	t.Run("datagrams", datagramErrors)
}

func halfClose(t *testing.T) {
	client, server := connectTCP(t)
	wants(t, client.CloseRead(), nil)
	wants(t, errorOf(client.Read(make([]byte, 1))), io.EOF)
	for range 2 {
		wants(t, errorOf(server.Write([]byte("x"))), nil)
		settle()
	}
	wants(t, server.CloseWrite(), nil)
	wants(t, errorOf(server.Write([]byte("x"))), syscall.EPIPE)
}

// Unlike a socket that has closed first, one in CLOSE_WAIT leaves no real port in TIME_WAIT.
func stateAfterPeerCloses(t *testing.T) {
	client, server := connectTCP(t)
	wants(t, server.CloseWrite(), nil)
	wants(t, errorOf(client.Read(make([]byte, 1))), io.EOF)
	raw, _ := client.SyscallConn()
	wants(t, raw.Control(func(fd uintptr) {
		const closeWait = 8 // in the first byte of struct tcp_info
		if info, err := syscall.GetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_INFO); byte(info) != closeWait {
			t.Error("the state is", byte(info), err)
		}
	}), nil)
}

func closedConnection(t *testing.T) {
	c, _ := connectTCP(t)
	c.Close()
	for _, err := range []error{
		c.SetDeadline(time.Now()), c.SetReadDeadline(time.Now()), c.SetNoDelay(true), c.SetKeepAlive(true),
		c.SetKeepAlivePeriod(time.Second), c.SetLinger(0), c.SetReadBuffer(1), c.CloseRead(), c.CloseWrite(), c.Close(),
	} {
		wants(t, err, net.ErrClosed)
	}
}

func largeBuffers(t *testing.T) {
	client, server := connectTCP(t)
	wants(t, errors.Join(client.SetWriteBuffer(200<<10), server.SetReadBuffer(200<<10)), nil)
	client.SetDeadline(time.Now().Add(time.Minute))
	wants(t, errorOf(client.Write(make([]byte, 100_000))), nil)
}

func controlAndReusePort(t *testing.T) {
	const reusePort = 15
	var seen string
	shared := net.ListenConfig{Control: func(network, address string, raw syscall.RawConn) error {
		seen = network + " " + address
		return raw.Control(func(fd uintptr) { syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, reusePort, 1) })
	}}
	first := listenWith(t, shared, "tcp", "127.0.0.1:0")
	address := first.Addr().String()
	listenWith(t, shared, "tcp", address)
	if seen != "tcp4 "+address {
		t.Errorf("Control has seen %q", seen)
	}
	wants(t, errorOf(net.Listen("tcp", address)), syscall.EADDRINUSE)
	first.Close()
	refusing := net.Dialer{Control: func(string, string, syscall.RawConn) error { return io.ErrNoProgress }}
	wants(t, errorOf(refusing.Dial("tcp", address)), io.ErrNoProgress)
	client, err := (&net.Dialer{KeepAlive: 7 * time.Second}).Dial("tcp", address) // the second listener has it
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	raw, _ := client.(*net.TCPConn).SyscallConn()
	raw.Control(func(fd uintptr) {
		if idle, err := syscall.GetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE); idle != 7 {
			t.Error("TCP_KEEPIDLE is", idle, err)
		}
	})
}

func addressFamilies(t *testing.T) {
	address := listenWith(t, net.ListenConfig{}, "tcp4", ":0").Addr().(*net.TCPAddr)
	if !address.IP.Equal(net.IPv4zero) {
		t.Error("tcp4 listens on", address)
	}
	port := ":" + strconv.Itoa(address.Port)
	wants(t, errorOf(net.Listen("tcp", port)), syscall.EADDRINUSE)
	wants(t, errorOf(net.Listen("tcp", "127.0.0.1"+port)), syscall.EADDRINUSE)
	if l, err := net.Listen("tcp6", port); err == nil {
		l.Close()
	} else if errors.Is(err, syscall.EADDRINUSE) { // the machine may have no IPv6
		t.Error(err)
	}
}

func listenerFile(t *testing.T) {
	for _, closesFirst := range []bool{false, true} {
		original := listenWith(t, net.ListenConfig{}, "tcp", "127.0.0.1:0")
		file, err := original.(*net.TCPListener).File()
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		if closesFirst {
			original.Close()
		}
		l, err := net.FileListener(file)
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		for range 2 {
			client, err := net.Dial("tcp", original.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			original.Close()
			wants(t, errorOf(l.Accept()), nil)
		}
	}
}

func datagramErrors(t *testing.T) {
	u, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer u.Close()
	connected, err := net.Dial("udp", u.LocalAddr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer connected.Close()
	wants(t, errorOf((&net.Buffers{[]byte("one"), []byte("two")}).WriteTo(connected)), nil)
	if n, _, flags, _, err := u.ReadMsgUDP(make([]byte, 4), nil); n != 4 || flags&syscall.MSG_TRUNC == 0 {
		t.Error("a datagram of 6 bytes:", n, flags, err)
	}
	u.SetWriteDeadline(time.Unix(1, 0))
	wants(t, errorOf(u.WriteTo([]byte("x"), u.LocalAddr())), os.ErrDeadlineExceeded)
}
