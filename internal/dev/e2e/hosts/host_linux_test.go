package hosts

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// waitTimeout bounds each wait for an event.
const waitTimeout = 3 * time.Minute

// host stands in for a machine: it is a thread in network and mount namespaces of its own. The sockets and processes
// that it creates belong to these namespaces.
type host struct {
	t       *testing.T
	folder  string // the working directory, which all hosts of a network share
	address netip.Addr
	device  *os.File    // the TUN device through which its packets pass
	calls   chan func() // the functions to run on its thread
	kernel  *kernel     // fakes the clock and the disk of its processes; nil until host.intercept is called
}

func newHost(t *testing.T, folder string, address netip.Addr) *host {
	h := &host{t: t, folder: folder, address: address, calls: make(chan func())}
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread ends with this goroutine
		for call := range h.calls {
			call()
		}
	}()
	t.Cleanup(func() { close(h.calls) })
	require.NoError(t, h.onThread(h.unshare))
	require.NoError(t, h.onThread(h.openDevice))
	t.Cleanup(func() { h.device.Close() })
	require.NoError(t, h.onThread(h.configureLinks))
	return h
}

// onThread calls a function on the host's thread.
func (h *host) onThread(f func() error) error {
	result := make(chan error)
	h.calls <- func() { result <- f() }
	return <-result
}

func (h *host) unshare() error {
	if err := unix.Unshare(unix.CLONE_NEWNET | unix.CLONE_NEWNS); err != nil {
		return fmt.Errorf("create namespaces: %w", err)
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("make the mounts private: %w", err)
	}
	return unix.Mount(filepath.Join(h.folder, "hosts"), "/etc/hosts", "", unix.MS_BIND, "")
}

func (h *host) openDevice() error {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return fmt.Errorf("open /dev/net/tun: %w", err)
	}
	err = setFlags(fd, unix.TUNSETIFF, "tun0", unix.IFF_TUN|unix.IFF_NO_PI)
	h.device = os.NewFile(uintptr(fd), "tun0")
	return err
}

func (h *host) configureLinks() error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	return errors.Join(
		setAddress(fd, unix.SIOCSIFADDR, "tun0", h.address.AsSlice()),
		setAddress(fd, unix.SIOCSIFNETMASK, "tun0", net.CIDRMask(24, 32)),
		setFlags(fd, unix.SIOCSIFFLAGS, "tun0", unix.IFF_UP|unix.IFF_NOARP),
		setFlags(fd, unix.SIOCSIFFLAGS, "lo", unix.IFF_UP),
	)
}

func setFlags(fd int, operation uint, link string, flags uint16) error {
	request, _ := unix.NewIfreq(link) // fails only for a long name
	request.SetUint16(flags)
	return unix.IoctlIfreq(fd, operation, request)
}

func setAddress(fd int, operation uint, link string, address []byte) error {
	request, _ := unix.NewIfreq(link)
	return errors.Join(request.SetInet4Addr(address), unix.IoctlIfreq(fd, operation, request))
}

func (h *host) listen(address string) (listener net.Listener) {
	require.NoError(h.t, h.onThread(func() (err error) {
		listener, err = net.Listen("tcp4", address)
		return err
	}))
	h.t.Cleanup(func() { listener.Close() })
	return listener
}

func (h *host) dial(address string) (conn net.Conn) {
	require.NoError(h.t, h.onThread(func() (err error) {
		conn, err = net.Dial("tcp4", address)
		return err
	}))
	return conn
}

// process is a program on a host. It is killed when the test ends, and a test that has failed prints its output.
type process struct {
	t       *testing.T
	command *exec.Cmd
	log     string // the file with its output
	ended   chan struct{}
}

func (h *host) start(args ...string) *process {
	log, err := os.CreateTemp(h.folder, "*.log")
	require.NoError(h.t, err)
	defer log.Close()
	c := exec.CommandContext(h.t.Context(), args[0], args[1:]...)
	c.Dir, c.Stdout, c.Stderr = h.folder, log, log
	// Use Go's resolver: the C library's might ask a daemon of the real machine.
	c.Env = []string{"HOME=" + h.folder, "GODEBUG=netdns=go"}
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	start := c.Start
	if h.kernel != nil {
		start = func() error { return startWithoutVDSO(c) }
	}
	require.NoError(h.t, h.onThread(start))
	p := &process{t: h.t, command: c, log: log.Name(), ended: make(chan struct{})}
	go func() {
		defer close(p.ended)
		c.Wait()
	}()
	h.t.Cleanup(func() {
		<-p.ended
		if h.t.Failed() {
			h.t.Logf("%v on %v:\n%s", args[1:], h.address, p.output())
		}
	})
	return p
}

func (p *process) output() string {
	text, err := os.ReadFile(p.log)
	require.NoError(p.t, err)
	return string(text)
}

func (p *process) signal(s syscall.Signal) { require.NoError(p.t, p.command.Process.Signal(s)) }

// wait returns the exit code.
func (p *process) wait() int {
	select {
	case <-p.ended:
	case <-time.After(waitTimeout):
		p.t.Fatalf("%v does not end", p.command.Args)
	}
	return p.command.ProcessState.ExitCode()
}
