package escapes

import (
	"fmt"
	"os"
	"runtime"
	"syscall"
	"testing"
)

func procPath(file *os.File) string { return fmt.Sprint("/proc/self/fd/", file.Fd()) }

func TestProcFile(t *testing.T)   { os.WriteFile(procPath(hold(t, kept)), nil, 0o600) }
func TestProcFolder(t *testing.T) { os.Remove(procPath(hold(t, closed)) + "/kept") }
func TestUnlinkat(t *testing.T)   { syscall.Unlinkat(int(hold(t, closed).Fd()), "kept") }

func TestBindMount(t *testing.T) {
	runtime.LockOSThread() // The mount is only for this thread, and ends with it.
	if syscall.Unshare(syscall.CLONE_NEWNS) != nil || syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, "") != nil {
		t.Skip("this user may not mount")
	}
	folder := t.TempDir()
	must(t, syscall.Mount(closed, folder, "", syscall.MS_BIND, ""))
	defer syscall.Unmount(folder, 0)
	os.Remove(folder + "/kept")
}

func TestHarmlessPipe(t *testing.T) {
	r, w, err := os.Pipe()
	must(t, err)
	defer r.Close()
	defer w.Close()
	must(t, os.WriteFile(procPath(w), []byte("a"), 0o600))
}
