// Package signals has a correct test whose child gets signals without SA_RESTART.
package signals

import (
	"os"
	"os/exec"
	"testing"
)

// After these tests, the package has a run server.
func TestA(*testing.T) {}
func TestB(*testing.T) {}
func TestC(*testing.T) {}
func TestD(*testing.T) {}
func TestE(*testing.T) {}
func TestF(*testing.T) {}
func TestG(*testing.T) {}
func TestH(*testing.T) {}

func TestChild(t *testing.T) {
	if out, err := exec.Command(os.Getenv("TICKER"), t.TempDir()+"/new").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}
