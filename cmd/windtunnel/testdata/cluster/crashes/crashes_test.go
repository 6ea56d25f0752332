// Package crashes has nodes that crash where an exit would be allowed.
package crashes

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// server does what its argument says when it gets SIGTERM.
func server() {
	terminated := make(chan os.Signal, 1)
	signal.Notify(terminated, syscall.SIGTERM)
	time.Sleep(500 * time.Millisecond)
	fmt.Println("waiting for licence.key")
	<-terminated
	switch os.Args[1] {
	case "panic":
		time.Sleep(10 * time.Second)
		panic("in the shutdown")
	case "fatal":
		new(sync.Mutex).Unlock()
	}
	fmt.Println("panic: only a word in a log")
	os.Exit(2)
}

func terminate(t *testing.T, how string) {
	n := cluster.New(t).StartFunc("a", server, how)
	time.Sleep(time.Second)
	n.Signal(syscall.SIGTERM)
	n.Wait()
}

func TestPanicInShutdown(t *testing.T)      { terminate(t, "panic") }
func TestFatalErrorInShutdown(t *testing.T) { terminate(t, "fatal") }
func TestExitInShutdown(t *testing.T)       { terminate(t, "exit") }

func TestPanicAtFullDisk(t *testing.T) {
	n := cluster.New(t).StartFunc("a", func() {
		var failed *int
		for range time.Tick(100 * time.Millisecond) {
			if os.WriteFile(time.Now().Format(time.StampMilli), []byte("x"), 0o600) != nil {
				*failed++
			}
		}
	})
	n.Disk().SetFaults(cluster.DiskFaults{Full: true})
	time.Sleep(time.Second)
}

func TestPanicOfAProgramThatMayEnd(t *testing.T) { cluster.New(t).Run("a", "./panics") }

func TestNeverReady(t *testing.T) {
	c := cluster.New(t)
	c.StartFunc("a", server, "exit")
	c.Eventually("it is ready", time.Second, func() error { return errors.New("not yet") })
}
