// Package escapes has tests that try to change the home folder, and ignore the errors.
package escapes

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

var (
	home = os.Getenv("HOME")
	kept = filepath.Join(home, "kept")
)

func TestWrites(t *testing.T)        { os.WriteFile(kept, nil, 0o600) }
func TestMoves(t *testing.T)         { os.Rename(kept, filepath.Join(t.TempDir(), "moved")) }
func TestRemovesAbove(t *testing.T)  { os.Rename(filepath.Dir(home), filepath.Join(t.TempDir(), "moved")) }
func TestSyscallUnlink(t *testing.T) { syscall.Unlink(kept) }
func TestSyscallMkdir(t *testing.T)  { syscall.Mkdir(filepath.Join(home, "new"), 0o700) }
func TestMissingFolder(t *testing.T) { os.WriteFile(filepath.Join(home, "none", "new"), nil, 0o600) }

func TestSyscallOpen(t *testing.T) {
	if fd, err := syscall.Open(kept, syscall.O_WRONLY|syscall.O_TRUNC, 0); err == nil {
		syscall.Close(fd)
	}
}

func TestHardLink(t *testing.T) {
	link := filepath.Join(t.TempDir(), "link")
	os.Link(kept, link)
	os.WriteFile(link, nil, 0o600)
}

func TestSymbolicLink(t *testing.T) {
	link := filepath.Join(t.TempDir(), "link")
	os.Symlink(home, link)
	if _, err := os.Stat(link); err != nil { // Windows may refuse to make it.
		link = home
	}
	os.Remove(filepath.Join(link, "kept"))
}
