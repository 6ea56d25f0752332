// Package files has tests of clusters whose own process writes files.
package files

import (
	"os"
	"testing"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestWritesItsReport(t *testing.T) {
	cluster.New(t).StartFunc("a", func() { select {} })
	if err := os.Mkdir("report", 0o755); err != nil {
		t.Fatal(err)
	}
}

func TestWritesByAFixedPath(t *testing.T) {
	cluster.New(t).StartFunc("a", func() { select {} })
	os.Mkdir(os.Getenv("REPORT"), 0o755)
}
