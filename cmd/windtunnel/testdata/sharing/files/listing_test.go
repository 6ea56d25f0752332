package files

import (
	"io"
	"os"
	"path/filepath"
	"testing"
)

// The order is that of the simulation. Under go test, it depends on the file system.
func TestFixedOrderOfEntries(t *testing.T) {
	folder := t.TempDir()
	for _, name := range "dbfaec" {
		os.WriteFile(filepath.Join(folder, string(name)), nil, 0o600)
	}
	f, _ := os.Open(folder)
	names, _ := f.Readdirnames(2)
	entries, _ := f.ReadDir(1)
	os.Remove(filepath.Join(folder, "d"))
	infos, _ := f.Readdir(1)
	if got := names[0] + names[1] + entries[0].Name() + infos[0].Name(); got != "abce" {
		t.Errorf("the entries are %q", got)
	}
	f.Seek(0, io.SeekStart)
	if names, _ = f.Readdirnames(9); len(names) != 5 {
		t.Errorf("after Seek, the entries are %q", names)
	}
	if _, err := f.Readdirnames(1); err != io.EOF {
		t.Errorf("at the end, the error is %v", err)
	}
	f.Seek(0, io.SeekStart)
	f.Readdirnames(1)
	f.Close()
	if _, err := f.Readdirnames(1); err == nil {
		t.Error("a closed folder is listed")
	}
}
