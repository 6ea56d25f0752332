package programs

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// connect returns both ends of a connection.
func connect(t *testing.T, network, address string) (client, server net.Conn) {
	t.Helper()
	listener, err := net.Listen(network, address)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	if client, err = net.Dial(network, listener.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if server, err = listener.Accept(); err != nil {
		t.Fatal(err)
	}
	return client, server
}

// settle lets the system deliver what was sent, when the test runs as usual.
func settle() { time.Sleep(10 * time.Millisecond) }

func TestResets(t *testing.T) {
	for name, end := range map[string]func(client, server net.Conn){
		"unread data": func(client, server net.Conn) {
			io.WriteString(client, "nobody reads this")
			settle()
			server.Close()
		},
		"linger 0": func(_, server net.Conn) {
			server.(*net.TCPConn).SetLinger(0)
			server.Close()
		},
	} {
		client, server := connect(t, "tcp", "127.0.0.1:0")
		io.WriteString(server, "answer")
		end(client, server)
		settle()
		buffer := make([]byte, 100)
		if n, err := client.Read(buffer); string(buffer[:n]) != "answer" {
			t.Errorf("%s: %q, %v", name, buffer[:n], err)
		}
		if _, err := client.Read(buffer); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("%s: read: %v", name, err)
		}
		if _, err := client.Read(buffer); err != io.EOF {
			t.Errorf("%s: second read: %v", name, err)
		}
		if _, err := io.WriteString(client, "more"); !errors.Is(err, syscall.EPIPE) {
			t.Errorf("%s: write: %v", name, err)
		}

		client, server = connect(t, "tcp", "127.0.0.1:0")
		end(client, server)
		settle()
		if _, err := io.WriteString(client, "more"); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("%s: first write: %v", name, err)
		}
	}
}

// What is not a reset: all was read, or the peer knows already that nothing more comes.
func TestOrderlyEnds(t *testing.T) {
	client, server := connect(t, "tcp", "127.0.0.1:0")
	server.(*net.TCPConn).CloseWrite()
	io.WriteString(client, "nobody reads this")
	settle()
	if err := errors.Join(server.Close(), client.(*net.TCPConn).CloseWrite()); err != nil && !errors.Is(err, syscall.ENOTCONN) {
		t.Error(err)
	}
	if _, err := client.Read(make([]byte, 1)); err != io.EOF {
		t.Error(err)
	}
	client, server = connect(t, "tcp", "127.0.0.1:0")
	server.(*net.TCPConn).SetLinger(5)
	io.WriteString(client, "read")
	io.ReadFull(server, make([]byte, 4))
	if err := errors.Join(server.(*net.TCPConn).CloseRead(), server.(*net.TCPConn).CloseWrite(), server.Close()); err != nil {
		t.Error(err)
	}
	if _, err := client.Read(make([]byte, 1)); err != io.EOF {
		t.Error(err)
	}
}

func TestListenerClosesWithConnection(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	client, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	listener.Close()
	if _, err := client.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Error(err)
	}
}

func TestUnixConnectionResets(t *testing.T) {
	client, server := connect(t, "unix", filepath.Join(t.TempDir(), "socket"))
	io.WriteString(client, "nobody reads this")
	server.Close()
	if _, err := client.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Error(err)
	}
	if _, err := io.WriteString(client, "more"); !errors.Is(err, syscall.EPIPE) {
		t.Error(err)
	}
	client, server = connect(t, "unix", filepath.Join(t.TempDir(), "socket"))
	server.Close()
	if _, err := io.WriteString(client, "more"); !errors.Is(err, syscall.EPIPE) {
		t.Error(err)
	}
}

// peek looks at a connection as database drivers do before they use it again.
func peek(t *testing.T, c net.Conn) string {
	t.Helper()
	raw, err := c.(syscall.Conn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	state := ""
	if err := raw.Control(func(fd uintptr) {
		if _, err := syscall.Getpeername(int(fd)); err != nil {
			state = "no peer, "
		}
		var first [1]byte
		n, _, err := syscall.Recvfrom(int(fd), first[:], syscall.MSG_PEEK|syscall.MSG_DONTWAIT)
		switch {
		case err == syscall.EAGAIN:
			state += "idle"
		case err != nil:
			state += err.Error()
		case n == 0:
			state += "ended"
		default:
			state += "data " + string(first[:n])
		}
	}); err != nil {
		t.Fatal(err)
	}
	return state
}

func TestIdleConnections(t *testing.T) {
	for network, address := range map[string]string{
		"tcp": "127.0.0.1:0", "unix": filepath.Join(t.TempDir(), "socket"),
	} {
		client, server := connect(t, network, address)
		if state := peek(t, client); state != "idle" {
			t.Error(network, state)
		}
		io.WriteString(server, "unasked")
		settle()
		for range 2 {
			if state := peek(t, client); state != "data u" {
				t.Error(network, state)
			}
		}
		if _, err := io.ReadFull(client, make([]byte, 7)); err != nil {
			t.Error(err)
		}
		if state := peek(t, client); state != "idle" {
			t.Error(network, state)
		}
		server.Close()
		settle()
		if state := peek(t, client); state != "ended" {
			t.Error(network, state)
		}
		client.Close()
		raw, _ := client.(syscall.Conn).SyscallConn()
		if err := raw.Control(func(uintptr) {}); err == nil {
			t.Error("a closed connection is used")
		}
	}
}

// A run listens for a moment when its program asks for the descriptor of a connection.
func TestSocketOfAnotherRunIsNoServer(t *testing.T) {
	bind := func(at *syscall.SockaddrInet4) (socket int, err error) {
		socket, _ = syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
		t.Cleanup(func() { syscall.Close(socket) })
		return socket, syscall.Bind(socket, at)
	}
	for range 10 {
		reserved, err := bind(&syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}) // no real server gets this port
		wants(t, err, nil)
		address, _ := syscall.Getsockname(reserved)
		port := address.(*syscall.SockaddrInet4).Port
		other, err := bind(&syscall.SockaddrInet4{Addr: [4]byte{127, 87, 84, 1}, Port: port})
		if err != nil {
			continue
		}
		wants(t, syscall.Listen(other, 1), nil)
		_, err = net.DialTCP("tcp", nil, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
		if err == nil || !strings.HasSuffix(err.Error(), "connection refused") {
			t.Error(err)
		}
		return
	}
	t.Fatal("no port is free")
}

// The server is none of package net, as if it belonged to another process.
func TestServerOfAnotherProcess(t *testing.T) {
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(socket)
	local := &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}
	if err := errors.Join(syscall.Bind(socket, local), syscall.Listen(socket, 1)); err != nil {
		t.Fatal(err)
	}
	address, err := syscall.Getsockname(socket)
	if err != nil {
		t.Fatal(err)
	}
	server := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: address.(*syscall.SockaddrInet4).Port}
	client, err := net.Dial("tcp", server.String())
	if os.Getenv("ALLOWED") == "" {
		if !errors.Is(err, syscall.ECONNREFUSED) || !strings.Contains(err.Error(), "windtunnel test; --outside allows it") {
			t.Error(err)
		}
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	accepted, _, err := syscall.Accept(socket)
	if err != nil {
		t.Fatal(err)
	}
	client.SetReadDeadline(time.Now().Add(30 * time.Millisecond))
	if _, err := client.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error(err)
	}
	client.SetReadDeadline(time.Now().Add(time.Minute))
	syscall.Write(accepted, []byte("hello"))
	syscall.Close(accepted)
	if text, err := io.ReadAll(client); err != nil || string(text) != "hello" {
		t.Errorf("%q, %v", text, err)
	}
}

// The server needs real time for its answer.
func TestAsksServer(t *testing.T) {
	client, err := net.Dial("tcp", os.Getenv("SERVER"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	client.SetDeadline(time.Now().Add(time.Minute))
	for range 10 {
		io.WriteString(client, "hello")
		if _, err := io.ReadFull(client, make([]byte, 5)); err != nil {
			t.Fatal(err)
		}
	}
}

// A program finds a free port, or checks that its server has ended.
func TestNobodyListens(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	listener.Close()
	if _, err := net.Dial("tcp", listener.Addr().String()); !errors.Is(err, syscall.ECONNREFUSED) ||
		strings.Contains(err.Error(), "windtunnel") {
		t.Error(err)
	}
}
