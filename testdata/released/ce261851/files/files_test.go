package files

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
)

// A reader can see the file between its truncation and the write.
func TestReadsAWholeFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "state")
	if err := os.WriteFile(path, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	var writer sync.WaitGroup
	defer writer.Wait()
	writer.Go(func() { _ = os.WriteFile(path, []byte("new"), 0o600) })
	if text, err := os.ReadFile(path); err != nil || len(text) == 0 {
		t.Errorf("read %q, %v", text, err)
	}
}
