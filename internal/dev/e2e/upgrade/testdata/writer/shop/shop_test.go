// Package shop has tests that change files as a script in the environment says.
package shop

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
)

func TestFirst(t *testing.T)  { play(t, os.Getenv("FIRST")) }
func TestSecond(t *testing.T) { play(t, os.Getenv("SECOND")) }

// play runs lines such as "rename a $TEMP/b", and reports each to the pipe STEPS. Unless CORRECT is set, it then
// deadlocks in some schedules.
func play(t *testing.T, script string) {
	steps, err := os.OpenFile(os.Getenv("STEPS"), os.O_RDWR|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer steps.Close()
	_, source, _, _ := runtime.Caller(0)
	expand := strings.NewReplacer("$SOURCE", filepath.Dir(source), "$TEMP", t.TempDir(), "$HOME", os.Getenv("HOME"),
		"$FIXED", os.Getenv("FIXED")).Replace
	for line := range strings.Lines(script) {
		words := strings.Fields(line)
		path, other := expand(words[1]), expand(words[2])
		switch words[0] {
		case "write":
			os.MkdirAll(filepath.Dir(path), 0o755)
			os.WriteFile(path, []byte("of a test"), 0o644)
		case "open":
			file, _ := os.OpenFile(path, os.O_RDWR, 0)
			file.Close()
		case "rename":
			os.Rename(path, other)
		case "aside":
			if os.Rename(path, other) == nil {
				defer os.Rename(other, path)
			}
		case "link":
			os.Link(path, other)
		case "symlink":
			target, _ := filepath.Abs(path)
			os.Symlink(target, other)
		case "chmod":
			os.Chmod(path, 0o500)
		case "remove":
			os.RemoveAll(path)
		case "child-write":
			exec.Command("sh", "-c", `echo of a child >"$0"`, path).Run()
		case "child-rename":
			exec.Command("mv", path, other).Run()
		case "c-write":
			overwriteInC(path)
		case "c-rename":
			renameInC(path, other)
		case "fail":
			t.Error("before the write")
		case "need":
			if err := os.WriteFile(path, nil, 0o644); err != nil {
				t.Fatal("after the write")
			}
		}
		steps.WriteString(".")
	}
	if os.Getenv("CORRECT") != "" {
		return
	}
	var a, b sync.Mutex
	var both sync.WaitGroup
	both.Go(func() { a.Lock(); b.Lock(); b.Unlock(); a.Unlock() })
	both.Go(func() { b.Lock(); a.Lock(); a.Unlock(); b.Unlock() })
	both.Wait()
}
