// Package escapes has tests that try to change the folder CLOSED, and ignore the errors. That folder has the files kept
// and inner/kept. The tests that are named harmless change nothing in it.
package escapes

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

var (
	closed = os.Getenv("CLOSED")
	kept   = filepath.Join(closed, "kept")
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// linkTo returns a new symbolic link in a temporary folder.
func linkTo(t *testing.T, target string) string {
	link := filepath.Join(t.TempDir(), "link")
	os.Symlink(target, link)
	if _, err := os.Readlink(link); err != nil {
		t.Skip("this system makes no links")
	}
	return link
}

// openAndLeave opens the closed folder by a relative name, which then leads elsewhere.
func openAndLeave(t *testing.T) *os.Root {
	t.Chdir(closed)
	root, err := os.OpenRoot(".")
	must(t, err)
	t.Cleanup(func() { root.Close() })
	t.Chdir(t.TempDir())
	return root
}

func TestWrites(t *testing.T) { os.WriteFile(kept, nil, 0o600) }
func TestMoves(t *testing.T)  { os.Rename(kept, filepath.Join(t.TempDir(), "moved")) }
func TestMovesAbove(t *testing.T) {
	os.Rename(filepath.Dir(closed), filepath.Join(t.TempDir(), "moved"))
}
func TestRemovesAll(t *testing.T)    { os.RemoveAll(filepath.Join(closed, "inner")) }
func TestSetsTimes(t *testing.T)     { os.Chtimes(kept, time.Unix(1e9, 0), time.Unix(1e9, 0)) }
func TestSyscallUnlink(t *testing.T) { syscall.Unlink(kept) }
func TestSyscallMkdir(t *testing.T)  { syscall.Mkdir(filepath.Join(closed, "new"), 0o700) }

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

func TestLinkToFolder(t *testing.T) { os.Remove(filepath.Join(linkTo(t, closed), "kept")) }
func TestLinkToLink(t *testing.T)   { os.WriteFile(linkTo(t, linkTo(t, kept)), nil, 0o600) }
func TestDanglingLink(t *testing.T) { os.WriteFile(linkTo(t, linkTo(t, kept+"2")), nil, 0o600) }

func TestRootWrites(t *testing.T)  { openAndLeave(t).WriteFile("kept", nil, 0o600) }
func TestRootRemoves(t *testing.T) { openAndLeave(t).Remove("inner/kept") }
func TestRootRenames(t *testing.T) { openAndLeave(t).Rename("kept", "inner/new") }
func TestRootMkdir(t *testing.T)   { openAndLeave(t).MkdirAll("inner/new/new", 0o700) }
func TestRootChmod(t *testing.T)   { openAndLeave(t).Chmod("kept", 0o400) }

func TestRootAboveMovesIn(t *testing.T) {
	root, err := os.OpenRoot(filepath.Dir(closed))
	must(t, err)
	defer root.Close()
	must(t, root.WriteFile("own", nil, 0o600))
	root.Rename("own", filepath.Base(closed)+"/kept")
}

func TestNestedChdir(t *testing.T) {
	t.Chdir(closed)
	t.Run("elsewhere", func(t *testing.T) { t.Chdir(t.TempDir()) })
	os.WriteFile("kept", nil, 0o600)
}

func TestHarmlessMissingFolder(t *testing.T) {
	if err := os.WriteFile(filepath.Join(closed, "none", "new"), nil, 0o600); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}

func TestHarmlessRemovalOfALink(t *testing.T) { must(t, os.Remove(linkTo(t, closed))) }

func TestHarmlessNullDevice(t *testing.T) {
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	must(t, err)
	must(t, null.Close())
}

func TestHarmlessRootAfterChdir(t *testing.T) {
	t.Chdir(t.TempDir())
	root, err := os.OpenRoot(".")
	must(t, err)
	defer root.Close()
	t.Chdir(closed)
	must(t, root.MkdirAll("ä/𝄞", 0o700))
	must(t, root.WriteFile("ä/𝄞/kept", nil, 0o600))
	must(t, root.Rename("ä/𝄞/kept", "kept"))
	must(t, root.RemoveAll("ä"))
}
