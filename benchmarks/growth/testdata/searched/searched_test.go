// Package searched has ordinary tests whose work is proportional to -size.
package searched

import (
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"
)

var size = flag.Int("size", 1, "the size of the input")

// count has some goroutines take a lock in turn.
func count(goroutines, turns int) {
	var all sync.WaitGroup
	var mu sync.Mutex
	for range goroutines {
		all.Go(func() {
			for range turns {
				mu.Lock()
				mu.Unlock()
			}
		})
	}
	all.Wait()
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestRace(*testing.T)       { count(4, 5) }
func TestGoroutines(*testing.T) { count(*size, 2) }
func TestOperations(*testing.T) { count(4, *size) }

func TestSubtests(t *testing.T) {
	for i := range *size {
		t.Run(fmt.Sprint(i), func(*testing.T) { count(2, 1) })
	}
}

func TestTimers(*testing.T) {
	var all sync.WaitGroup
	all.Add(*size)
	for i := range *size {
		time.AfterFunc(time.Second+time.Duration(i)*time.Microsecond, all.Done)
	}
	all.Wait()
}

func TestFiles(t *testing.T) {
	folder := t.TempDir()
	for i := range *size {
		must(os.Create(filepath.Join(folder, fmt.Sprint(i)))).Close()
	}
}

// connect returns both ends of a connection.
func connect(t *testing.T, listener net.Listener) (client, server net.Conn) {
	client, server = must(net.Dial("tcp", listener.Addr().String())), must(listener.Accept())
	t.Cleanup(func() { client.Close(); server.Close() })
	return client, server
}

func TestConnections(t *testing.T) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	for range *size {
		client, server := connect(t, listener)
		must(client.Write([]byte{1}))
		must(server.Read(make([]byte, 1)))
	}
}

func TestSocketBytes(t *testing.T) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	client, server := connect(t, listener)
	go client.Write(make([]byte, *size))
	must(io.CopyN(io.Discard, server, int64(*size)))
}
