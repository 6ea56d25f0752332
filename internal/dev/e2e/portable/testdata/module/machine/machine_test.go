// Package machine has tests that pass under every schedule, and with go test.
package machine

import (
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestPipe(t *testing.T) {
	r, w, _ := os.Pipe()
	defer r.Close()
	go func() {
		time.Sleep(time.Second)
		w.WriteString(strings.Repeat("x", 100_000))
		w.Close()
	}()
	if data, err := io.ReadAll(r); len(data) != 100_000 {
		t.Fatal(len(data), err)
	}
}

func TestTimesOfFiles(t *testing.T) {
	folder := t.TempDir()
	os.WriteFile(filepath.Join(folder, "old"), []byte("x"), 0o600)
	time.Sleep(3 * time.Second)
	os.Rename(filepath.Join(folder, "old"), filepath.Join(folder, "new"))
	byName, _ := os.Stat(filepath.Join(folder, "new"))
	if age := time.Since(byName.ModTime()); age < 2*time.Second || age > time.Minute {
		t.Fatal(age)
	}
	entries, _ := os.ReadDir(folder)
	if listed, _ := entries[0].Info(); !listed.ModTime().Equal(byName.ModTime()) {
		t.Fatal(listed.ModTime(), byName.ModTime())
	}
}

func TestDatagrams(t *testing.T) {
	config := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(uintptr) {})
	}}
	server, err := config.ListenPacket(context.Background(), "udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	client, _ := net.Dial("udp", server.LocalAddr().String())
	defer client.Close()
	go client.Write([]byte("ping"))
	if n, _, err := server.ReadFrom(make([]byte, 10)); n != 4 {
		t.Fatal(n, err)
	}
}

func TestCleanups(t *testing.T) {
	collected := make(chan int)
	runtime.AddCleanup(new([100]int), func(int) { close(collected) }, 0)
	runtime.GC()
	<-collected
}

func TestBubble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if fired := <-time.After(time.Hour); fired.UTC().Hour() != 1 {
			t.Fatal(fired)
		}
	})
}
