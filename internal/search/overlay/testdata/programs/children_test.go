package programs

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestAsChild greets the first client of an address, or connects to an address and greets its server.
func TestAsChild(t *testing.T) {
	role := strings.Fields(os.Getenv("CHILD"))
	if len(role) == 0 {
		t.Skip()
	}
	var conn net.Conn
	var err error
	if role[0] == "dial" {
		conn, err = net.Dial(role[1], role[2])
	} else {
		listener, _ := net.Listen(role[1], role[2])
		fmt.Println(listener.Addr())
		conn, err = listener.Accept()
	}
	if err != nil {
		t.Fatal(err)
	}
	io.WriteString(conn, "hello")
}

func child(t *testing.T, role ...string) *exec.Cmd {
	command := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestAsChild$")
	command.Env = append(os.Environ(), "CHILD="+strings.Join(role, " "))
	return command
}

func expectGreeting(t *testing.T, conn net.Conn, err error) {
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if got, _ := io.ReadAll(conn); string(got) != "hello" {
		t.Fatalf("got %q", got)
	}
}

func eachNetwork(t *testing.T, f func(network, address string)) {
	f("tcp", "127.0.0.1:0")
	f("unix", t.TempDir()+"/socket")
}

func TestDialsChild(t *testing.T) {
	eachNetwork(t, func(network, address string) {
		server := child(t, "listen", network, address)
		printed, _ := server.StdoutPipe()
		if err := server.Start(); err != nil {
			t.Fatal(err)
		}
		address, _ = bufio.NewReader(printed).ReadString('\n')
		conn, err := net.Dial(network, strings.TrimSpace(address))
		expectGreeting(t, conn, err)
		server.Wait()
	})
}

func TestIsDialedByChild(t *testing.T) {
	eachNetwork(t, func(network, address string) {
		listener, _ := net.Listen(network, address)
		defer listener.Close()
		if out, err := child(t, "dial", network, listener.Addr().String()).CombinedOutput(); err != nil {
			t.Fatalf("%s", out)
		}
		conn, err := listener.Accept()
		expectGreeting(t, conn, err)
	})
}

func TestTakesFileOfUnixListener(t *testing.T) {
	listener, _ := net.Listen("unix", t.TempDir()+"/socket")
	defer listener.Close()
	if _, err := listener.(*net.UnixListener).File(); err != nil {
		t.Fatal(err)
	}
}

// TestSendsToStranger tries to reach a socket that is not of its run.
func TestSendsToStranger(t *testing.T) {
	network, address, _ := strings.Cut(os.Getenv("STRANGER"), " ")
	conn, err := net.Dial(network, address)
	if err == nil {
		_, err = conn.Write([]byte("hello"))
	}
	if err == nil {
		t.Fatal("it is reached")
	}
}
