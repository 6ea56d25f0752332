// Package ends has a test that passes in most runs, and ends the others as the variable END says.
package ends

import (
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

const buggy = false

func TestEnds(t *testing.T) {
	way, problem := os.Getenv("END"), ""
	done := make(chan int)
	go func() { done <- rand.N(3) }()
	if buggy {
		way = "bug"
	}
	if <-done == 1 {
		problem = end(t, way)
	}
	if problem != "" {
		t.Fatal(problem)
	}
}

func end(t *testing.T, way string) (problem string) {
	switch way {
	case "bug":
		return "an update is lost"
	case "another message":
		return "giving up"
	case "signal":
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	case "exit":
		os.Exit(3)
	case "silent exit":
		syscall.Exit(0)
	case "hang":
		select {}
	case "skip":
		t.Skip("not now")
	case "refusal":
		listener, _ := net.Listen("tcp", "127.0.0.1:0")
		listener.Close()
		if _, err := net.DialTimeout("tcp", listener.Addr().String(), time.Minute); err != nil {
			t.Error(err)
		}
	case "child":
		if err := exec.Command("sh", "-c", "kill -9 $$").Run(); err != nil {
			t.Error(err)
		}
	case "once":
		if os.Mkdir(os.Getenv("ONCE"), 0o700) == nil {
			t.Error("only this time")
		}
	}
	return ""
}

func TestPasses(*testing.T) {}
