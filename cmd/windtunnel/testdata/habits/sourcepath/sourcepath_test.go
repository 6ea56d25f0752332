// Package sourcepath has correct tests that know a file both by a relative path and by the path of their source.
package sourcepath

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func beside(name string) string {
	_, source, _, _ := runtime.Caller(0)
	return filepath.Join(filepath.Dir(source), name)
}

func writeAndFind(t *testing.T, written, sought string) {
	if err := os.Mkdir(written, 0o755); err != nil {
		t.Fatal(err)
	}
	defer os.Remove(written)
	if _, err := os.Stat(sought); err != nil {
		t.Fatal(err)
	}
}

func TestWritesByItsSource(t *testing.T) { writeAndFind(t, beside("first"), "first") }
func TestReadsByItsSource(t *testing.T)  { writeAndFind(t, "second", beside("second")) }

func TestFindsItsSourceInItsFolder(t *testing.T) {
	writeAndFind(t, "third", "third")
	if folder, _ := os.Getwd(); folder != beside("") {
		t.Fatalf("it runs in %s, and its source is in %s", folder, beside(""))
	}
}
