// Package bugs has tests that fail under some schedules. Its failure files were recorded on Linux.
package bugs

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
)

// counter loses updates.
type counter struct {
	mu sync.Mutex
	n  int
}

func (c *counter) get() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.n
}

func (c *counter) add() {
	n := c.get()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.n = n + 1
}

func twice(f func()) {
	var both sync.WaitGroup
	both.Go(f)
	both.Go(f)
	both.Wait()
}

func TestUpdate(t *testing.T) {
	var c counter
	twice(c.add)
	if c.get() != 2 {
		t.Error("an update is lost")
	}
}

func TestLockOrder(t *testing.T) {
	var a, b sync.Mutex
	var both sync.WaitGroup
	for _, locks := range [][]*sync.Mutex{{&a, &b}, {&b, &a}} {
		both.Go(func() {
			locks[0].Lock()
			locks[1].Lock()
			locks[1].Unlock()
			locks[0].Unlock()
		})
	}
	both.Wait()
}

func TestCloseTwice(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	twice(func() {
		if ctx.Err() == nil {
			cancel()
			close(done)
		}
	})
}

func TestFilesAndLogs(t *testing.T) {
	var c counter
	file := filepath.Join(t.TempDir(), "log")
	twice(func() {
		log.Print("home is set: ", os.Getenv("HOME") != "")
		os.WriteFile(file, nil, 0o600)
		os.ReadFile(file)
		os.Stat(file)
		c.add()
	})
	if c.get() != 2 {
		t.Error("an update is lost")
	}
}

func TestTCP(t *testing.T) {
	var c counter
	listener, _ := net.Listen("tcp", "localhost:0")
	defer listener.Close()
	go twice(func() {
		conn, _ := listener.Accept()
		defer conn.Close()
		bufio.NewReader(conn).ReadLine()
		c.add()
	})
	twice(func() {
		conn, _ := net.Dial("tcp", listener.Addr().String())
		defer conn.Close()
		fmt.Fprintln(conn, "add")
		io.ReadAll(conn)
	})
	if c.get() != 2 {
		t.Error("an update is lost")
	}
}
