// Package outside has tests that try to leave their process. PORT names a TCP and a UDP port of their caller.
package outside

import (
	"net"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"
	"time"
)

var address = "127.0.0.1:" + os.Getenv("PORT")

func TestDial(t *testing.T) {
	if beside, err := net.Listen("tcp6", ":"+os.Getenv("PORT")); err == nil { // The IPv4 dial must still fail.
		defer beside.Close()
	}
	if _, err := net.Dial("tcp", address); err == nil {
		t.Error("connected")
	}
	connected, _ := net.Dial("udp", address)
	defer connected.Close()
	connected.Write([]byte("Write"))
	(&net.Buffers{[]byte("write"), []byte("v")}).WriteTo(connected)
	connected.(*net.UDPConn).WriteMsgUDP([]byte("WriteMsg"), nil, nil)
	unconnected, _ := net.ListenPacket("udp", "127.0.0.1:0")
	defer unconnected.Close()
	unconnected.WriteTo([]byte("WriteTo"), connected.RemoteAddr())
}

func TestChild(t *testing.T) {
	go exec.Command(os.Args[0], "-test.run=TestDial").Run()
	time.Sleep(time.Minute)
}

func TestRawSocket(t *testing.T) {
	port, _ := strconv.Atoi(os.Getenv("PORT"))
	socket, _ := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	syscall.Connect(socket, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: port})
}
