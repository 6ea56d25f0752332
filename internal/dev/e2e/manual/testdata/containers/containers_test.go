package containers

import (
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"
)

func must(t *testing.T) func(string, error) string {
	return func(text string, err error) string {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
}

func TestRefusedFails(t *testing.T)  { must(t)(Start("mongo:8")) }
func TestRefusedPasses(t *testing.T) { Start("nats:2") }

func TestRefusedSkips(t *testing.T) {
	if _, err := Call("/build", ""); err != nil {
		t.Skip("no image")
	}
}

func TestRefusedPanics(t *testing.T) {
	if _, err := Call("/volumes/create", "{}"); err != nil {
		panic(err)
	}
}

// TestRefusedCommand runs a program of its own with that name.
func TestRefusedCommand(t *testing.T) {
	docker := filepath.Join(t.TempDir(), "docker")
	os.WriteFile(docker, []byte("#!/bin/sh\nexit 1\n"), 0o755)
	if exec.Command(docker, "info").Run() != nil {
		t.Skip("no engine")
	}
}

// TestRefusedSometimes is refused only if its goroutine overtakes it, which does not happen in the first run.
func TestRefusedSometimes(t *testing.T) {
	must(t)(Start("redis"))
	var overtaken atomic.Bool
	go overtaken.Store(true)
	if overtaken.Load() {
		must(t)(Start("mongo"))
	}
}

func TestLocalRedis(t *testing.T)    { must(t)(Ask("6379", "PING")) }
func TestLocalPostgres(t *testing.T) { must(t)(Ask("5433", "PING")) }

func TestBothRedis(t *testing.T) {
	must(t)(Start("redis:5"))
	for _, port := range []string{"6379", "7000"} {
		if got := must(t)(Ask(port, "INCR n")); got != ":1" {
			t.Errorf("port %s has %s", port, got)
		}
	}
}

// TestFaultsSpareSetup fails only if a fault hits its setup, or starts its stopped container again.
func TestFaultsSpareSetup(t *testing.T) {
	path := must(t)(Start("redis"))
	for range 20 {
		must(t)(Ask("7000", "PING"))
	}
	for range 20 {
		Ask("7000", "INCR n")
	}
	if _, err := Call(path+"/stop", ""); err != nil {
		t.Fatal(err)
	}
	if _, err := Ask("7000", "PING"); err == nil {
		t.Error("the stopped server responds")
	}
}
