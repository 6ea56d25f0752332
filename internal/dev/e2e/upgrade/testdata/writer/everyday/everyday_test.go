// Package everyday has correct tests that use the home folder and git.
package everyday

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := exec.Command(program, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", program, err, out)
	}
	return strings.TrimSpace(string(out))
}

// It would fail in one process with the next test. Its goroutine makes it a candidate for that.
func TestHomeIsOnlyRead(t *testing.T) {
	failure := make(chan error)
	go func() {
		_, err := os.ReadFile(os.ExpandEnv("$HOME/settings"))
		failure <- err
	}()
	must(t, <-failure)
}

func TestHomeIsNewAndEmpty(t *testing.T) {
	must(t, os.Mkdir(os.ExpandEnv("$HOME/.shop"), 0o700))
	if _, err := os.ReadFile(os.ExpandEnv("$HOME/settings")); err == nil {
		t.Fatal("the home folder has a file of the user")
	}
}

func TestHomeKeepsToolsWorking(t *testing.T) {
	must(t, os.WriteFile(os.ExpandEnv("$HOME/.history"), nil, 0o600))
	if name := run(t, "git", "config", "user.name"); name != "Ada" {
		t.Fatalf("git knows the user as %q", name)
	}
	for _, cache := range []string{"GOMODCACHE:downloaded", "GOCACHE:README"} {
		variable, file, _ := strings.Cut(cache, ":")
		_, err := os.Stat(filepath.Join(run(t, "go", "env", variable), file))
		must(t, err)
	}
}

func TestGitClonesTheCheckout(t *testing.T) {
	clone := t.TempDir()
	run(t, "git", "clone", "-q", "../..", clone)
	_, err := os.Stat(clone + "/top.txt")
	must(t, err)
}

func TestGitSeesAChange(t *testing.T) {
	must(t, os.WriteFile("../../top.txt", []byte("of the test"), 0o600))
	if changed := run(t, "git", "diff", "--name-only"); changed != "top.txt" {
		t.Fatalf("git diff lists %q", changed)
	}
}
