//go:build unix

package escapes

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// hold opens a file for reading.
func hold(t *testing.T, path string) *os.File {
	file, err := os.Open(path)
	must(t, err)
	t.Cleanup(func() { file.Close() })
	return file
}

func TestParentBehindALink(t *testing.T) {
	os.WriteFile(linkTo(t, closed+"/inner")+"/../kept", nil, 0o600)
}
func TestDescriptor(t *testing.T) { syscall.Fchmod(int(hold(t, kept).Fd()), 0o400) }
func TestDevFd(t *testing.T)      { os.Chmod(fmt.Sprint("/dev/fd/", hold(t, kept).Fd()), 0o400) }

func TestEntersADescriptor(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, syscall.Fchdir(int(hold(t, closed).Fd())))
	os.Remove("kept")
}

func TestListens(t *testing.T) {
	t.Chdir(closed)
	net.Listen("unix", "socket")
}

func TestBinds(t *testing.T) {
	t.Chdir(closed)
	socket, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	must(t, err)
	syscall.Bind(socket, &syscall.SockaddrUnix{Name: "socket"})
}

// Without a free descriptor, the guard cannot ask where a name leads.
func TestUnresolved(t *testing.T) {
	var limit syscall.Rlimit
	must(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	must(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: limit.Max}))
	defer syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)
	os.Remove(kept)
}

func TestHarmlessCallsThatFail(t *testing.T) {
	loop := filepath.Join(t.TempDir(), "loop")
	must(t, os.Symlink("loop", loop))
	for want, err := range map[syscall.Errno]error{
		syscall.ENOENT:  os.Remove(closed + "/none"),
		syscall.EEXIST:  os.Mkdir(closed+"/inner", 0o700),
		syscall.EISDIR:  os.WriteFile(closed+"/inner", nil, 0o600),
		syscall.ENOTDIR: os.WriteFile(kept+"/new", nil, 0o600),
		syscall.ELOOP:   os.WriteFile(loop, nil, 0o600),
		syscall.EBADF:   syscall.Fchmod(1000, 0o400),
	} {
		if !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
}

func TestHarmlessDanglingLink(t *testing.T) { must(t, os.WriteFile(linkTo(t, "new"), nil, 0o600)) }

func TestHarmlessDeepFolder(t *testing.T) {
	root, err := os.OpenRoot(t.TempDir())
	must(t, err)
	defer root.Close()
	deep := strings.Repeat(strings.Repeat("d", 200)+"/", 25)
	must(t, root.MkdirAll(deep, 0o700))
	must(t, root.WriteFile(deep+"file", nil, 0o600))
}
