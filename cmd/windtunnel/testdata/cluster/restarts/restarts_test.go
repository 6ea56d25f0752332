// Package restarts has programs that are stopped as by a deployment, and tests that wait for a long time.
package restarts

import (
	"fmt"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/assert"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

// server takes 20 s to shut down. Its argument says how that ends.
func server() {
	terminated := make(chan os.Signal, 1)
	if os.Args[1] != "no handler" {
		signal.Notify(terminated, syscall.SIGTERM)
	}
	fmt.Println("started")
	<-terminated
	time.Sleep(20 * time.Second)
	switch os.Args[1] {
	case "panic":
		panic("in the shutdown")
	case "hang":
		select {}
	}
	fmt.Println("stopped")
	os.Exit(1)
}

// restart returns what each of two servers has printed under Restarts.
func restart(t *testing.T, how string) (outputs []string) {
	c := cluster.New(t)
	nodes := []*cluster.Node{c.StartFunc("a", server, how), c.StartFunc("b", server, how)}
	time.Sleep(time.Second)
	c.Disturb(cluster.Restarts)
	time.Sleep(50 * time.Second)
	c.Calm()
	time.Sleep(time.Second)
	for _, n := range nodes {
		outputs = append(outputs, n.Output())
	}
	return outputs
}

// Each shutdown has its grace period, also when the faults end, and each program runs afterwards.
func TestGraceful(t *testing.T) {
	for _, output := range restart(t, "exit") {
		if strings.ReplaceAll(output, "started\nstopped\n", "") != "started\n" {
			t.Fatalf("a server has printed %q", output)
		}
		assert.Sometimes(strings.Contains(output, "stopped"), "a server shuts down")
	}
}

func TestKilled(t *testing.T) {
	assert.Sometimes(restart(t, "hang")[0] != "started\n", "a server is killed")
}

func TestNoHandler(t *testing.T) {
	assert.Sometimes(restart(t, "no handler")[0] != "started\n", "the signal ends a server")
}

func TestPanicInShutdown(t *testing.T) { restart(t, "panic") }

// notify ticks every ten seconds, and closes its first connection after the time in its argument.
func notify() {
	wait, _ := time.ParseDuration(os.Args[1])
	listener, _ := net.Listen("tcp", ":80")
	conn, _ := listener.Accept()
	for began := time.Now(); wait == 0 || time.Since(began) < wait; {
		time.Sleep(10 * time.Second)
	}
	conn.Close()
	select {}
}

func awaitNotification(t *testing.T, wait string) {
	cluster.New(t).StartFunc("a", notify, wait)
	time.Sleep(time.Second)
	conn, err := net.Dial("tcp", "a:80")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.Read(make([]byte, 1))
}

func TestLongWait(t *testing.T)    { awaitNotification(t, "5h") }
func TestEndlessWait(t *testing.T) { awaitNotification(t, "0") }

func TestProgramThatNeverExits(t *testing.T) { cluster.New(t).StartFunc("a", server, "exit").Wait() }
