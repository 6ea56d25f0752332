package need

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

// Linux marks a test of something that works only on Linux.
func Linux(t testing.TB) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skipf("it needs Linux, not %s", runtime.GOOS)
	}
}

// Unix marks a test that sends signals, runs a shell script, or checks permission bits.
func Unix(t testing.TB) {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skipf("it needs the signals, the shell or the file modes of Unix")
	}
}

// Symlinks marks a test that creates symbolic links, which Windows allows only to some users.
func Symlinks(t testing.TB) {
	t.Helper()
	if runtime.GOOS != "windows" {
		return
	}
	link := filepath.Join(t.TempDir(), "link")
	err := os.Symlink(".", link)
	if err == nil { // Wine reports success, and creates nothing.
		_, err = os.Readlink(link)
	}
	if err != nil {
		t.Skipf("it needs symbolic links: %v", err)
	}
}

// FineClock marks a test that expects the real clock to advance during any work. On Windows, it advances in steps of
// up to 16 ms.
func FineClock(t testing.TB) {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skipf("it needs a finer clock than Go has on Windows")
	}
}
