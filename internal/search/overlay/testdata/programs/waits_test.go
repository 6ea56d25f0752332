package programs

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Tests catch what is printed in this way.
func TestPipe(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	printed := make(chan string)
	go func() {
		text, _ := io.ReadAll(r)
		printed <- string(text)
	}()
	began := time.Now()
	for range 3 {
		time.Sleep(time.Hour)
		io.WriteString(w, "hello\n")
	}
	w.Write(make([]byte, 1<<20)) // more than a pipe holds
	w.Close()
	text := <-printed
	if !strings.HasPrefix(text, "hello\nhello\nhello\n") || len(text) != 18+1<<20 {
		t.Errorf("%d bytes: %.50q", len(text), text)
	}
	if took := time.Since(began); took < 3*time.Hour || took > 4*time.Hour {
		t.Error(took)
	}
}

func TestPipeDeadline(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	began := time.Now()
	r.SetReadDeadline(began.Add(time.Hour))
	if _, err := r.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error(err)
	}
	if took := time.Since(began); took < time.Hour || took > time.Hour+time.Second {
		t.Error(took)
	}
}

func TestWatchesFolder(t *testing.T) {
	folder := t.TempDir()
	fd, err := syscall.InotifyInit1(syscall.IN_NONBLOCK | syscall.IN_CLOEXEC)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := syscall.InotifyAddWatch(fd, folder, syscall.IN_CREATE); err != nil {
		t.Fatal(err)
	}
	watcher := os.NewFile(uintptr(fd), "inotify")
	defer watcher.Close()
	created := make(chan bool)
	go func() {
		n, err := watcher.Read(make([]byte, 4096))
		created <- n > 0 && err == nil
	}()
	time.Sleep(time.Hour)
	if err := os.WriteFile(filepath.Join(folder, "new"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if !<-created {
		t.Error("no event")
	}
}

func TestCommands(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
	defer cancel()
	out, err := exec.CommandContext(ctx, "sh", "-c", "sleep 0.01; echo hello; echo error >&2; exit 3").CombinedOutput()
	var exited *exec.ExitError
	if string(out) != "hello\nerror\n" || !errors.As(err, &exited) || exited.ExitCode() != 3 {
		t.Errorf("%q, %v", out, err)
	}
}

func TestCommandWithLongOutput(t *testing.T) {
	began := time.Now()
	command := exec.Command("cat")
	command.Stdin, command.Stdout = strings.NewReader(strings.Repeat("x", 1<<20)), new(bytes.Buffer)
	if err := command.Run(); err != nil || command.Stdout.(*bytes.Buffer).Len() != 1<<20 {
		t.Error(err)
	}
	if took := time.Since(began); took > time.Minute {
		t.Error(took)
	}
}

// The time of the test passes as fast as the time of the process.
func TestCommandWithTimeout(t *testing.T) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	if err := exec.CommandContext(ctx, "sleep", "60").Run(); err == nil {
		t.Error("the process has ended by itself")
	}
	if took := time.Since(began); took < 50*time.Millisecond || took > 30*time.Second {
		t.Error(took)
	}
	file := filepath.Join(t.TempDir(), "ready")
	if err := exec.Command("sh", "-c", "sleep 0.05; echo >"+file).Start(); err != nil {
		t.Fatal(err)
	}
	for range 3000 {
		if _, err := os.Stat(file); err == nil {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Error("the process had no time")
}
