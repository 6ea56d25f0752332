package programs

import (
	"bufio"
	"bytes"
	"context"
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

// A program may read, write and set options with system calls, as grpc-go does.
func TestSystemCallsOnConnection(t *testing.T) {
	listener, err := net.Listen("tcp", "localhost:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		server, err := listener.Accept()
		if err != nil {
			return
		}
		defer server.Close()
		line, _ := bufio.NewReader(server).ReadString('\n')
		time.Sleep(time.Second)
		io.WriteString(server, strings.ToUpper(line)+"rest")
	}()
	client, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	raw, err := client.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	const userTimeout = 18
	value := 0
	if err := raw.Control(func(fd uintptr) {
		err = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, userTimeout, 5000)
	}); err != nil {
		t.Fatal(err)
	}
	if err := raw.Control(func(fd uintptr) {
		value, err = syscall.GetsockoptInt(int(fd), syscall.IPPROTO_TCP, userTimeout)
	}); err != nil || value != 5000 {
		t.Fatal(value, err)
	}
	if err := raw.Write(func(fd uintptr) bool {
		_, err = syscall.Write(int(fd), []byte("hello\n"))
		return err != syscall.EAGAIN
	}); err != nil {
		t.Fatal(err)
	}
	buffer, n := make([]byte, 6), 0
	if err := raw.Read(func(fd uintptr) bool {
		n, err = syscall.Read(int(fd), buffer)
		return err != syscall.EAGAIN
	}); err != nil || string(buffer[:n]) != "HELLO\n" {
		t.Fatalf("%q %v", buffer[:n], err)
	}
	if rest, err := io.ReadAll(client); err != nil || string(rest) != "rest" {
		t.Fatalf("%q %v", rest, err)
	}
}

func TestUnixSockets(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "server.sock")
	listener, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := net.Listen("unix", path); !errors.Is(err, syscall.EADDRINUSE) {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode()&os.ModeSocket == 0 {
		t.Fatal(info, err)
	}
	go func() {
		for {
			server, err := listener.Accept()
			if err != nil {
				return
			}
			time.Sleep(time.Hour)
			io.Copy(server, server)
			server.Close()
		}
	}()
	t.Chdir(folder)
	client, err := net.Dial("unix", "server.sock")
	if err != nil {
		t.Fatal(err)
	}
	io.WriteString(client, "hello")
	client.(*net.UnixConn).CloseWrite()
	if answer, err := io.ReadAll(client); err != nil || string(answer) != "hello" {
		t.Fatalf("%q %v", answer, err)
	}
	listener.Close()
	if _, err := net.Dial("unix", path); !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}

	server, err := net.ListenPacket("unixgram", "datagrams.sock")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	sender, err := net.Dial("unixgram", filepath.Join(folder, "datagrams.sock"))
	if err != nil {
		t.Fatal(err)
	}
	io.WriteString(sender, "one")
	buffer := make([]byte, 10)
	if n, _, err := server.ReadFrom(buffer); err != nil || !bytes.Equal(buffer[:n], []byte("one")) {
		t.Fatalf("%q %v", buffer[:n], err)
	}
}

// The socket exists, but no goroutine of the test listens on it.
func TestUnixSocketOfAnotherProcess(t *testing.T) {
	path := filepath.Join(t.TempDir(), "other.sock")
	socket, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(socket)
	if err := errors.Join(syscall.Bind(socket, &syscall.SockaddrUnix{Name: path}), syscall.Listen(socket, 1)); err != nil {
		t.Fatal(err)
	}
	if _, err := net.Dial("unix", path); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Fatal(err)
	}
}

func TestLocalhost(t *testing.T) {
	addresses, err := net.DefaultResolver.LookupIPAddr(context.Background(), "localhost")
	if err != nil || len(addresses) != 2 || !addresses[0].IP.IsLoopback() {
		t.Fatal(addresses, err)
	}
}

// Other programs may use up the ports of 127.0.0.1.
func TestSocketHasPortsOfItsOwn(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	client, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	raw, err := client.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	var own syscall.Sockaddr
	raw.Control(func(fd uintptr) { own, _ = syscall.Getsockname(int(fd)) })
	if at, ok := own.(*syscall.SockaddrInet4); !ok || at.Addr[0] != 127 || at.Addr == [4]byte{127, 0, 0, 1} {
		t.Fatalf("the socket is at %v: it must be on loopback, and not share its ports with other programs", own)
	}
}
