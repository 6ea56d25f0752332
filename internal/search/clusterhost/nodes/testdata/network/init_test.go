package network

import (
	"fmt"
	"io"
	"net"
	"os"
	"testing"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// early is what the server at $EARLY has sent while this package was initialised.
var early = func() string {
	if os.Getenv("EARLY") == "" {
		return ""
	}
	conn, err := net.Dial("tcp", os.Getenv("EARLY"))
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	text, err := io.ReadAll(conn)
	return fmt.Sprintf("%s, %v", text, err)
}()

func saysHello() {
	l, err := net.Listen("tcp", ":80")
	for err == nil {
		var conn net.Conn
		if conn, err = l.Accept(); err == nil {
			fmt.Fprint(conn, "hello")
			conn.Close()
		}
	}
	panic(err)
}

func printsEarly() { fmt.Print(early) }

func TestAProgramConnectsWhileItIsInitialised(t *testing.T) {
	c := cluster.New(t)
	c.StartFunc("server", saysHello).WaitForPort(80)
	n := c.Add("client")
	n.Setenv("EARLY", "server:80")
	n.RestartOnExit(0)
	n.StartFunc(printsEarly)
	n.Wait()
	if got, want := n.Output(), "hello, <nil>"; got != want {
		t.Fatalf("it has printed %q, want %q", got, want)
	}
}
