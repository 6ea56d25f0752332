package servers

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/process/firewall"
	"github.com/windtunnel/windtunnel/internal/process/sandbox"
)

// shellParent is the program name (argv[0]) of the process that runs the shell of the user's setup command.
//
// A setup command runs behind a firewall, which blocks all real servers. Where the system allows it, the command also
// has a network namespace, and then finds the simulated servers on their usual ports whatever runs on this machine.
// Only a process within the namespace can open these ports, so this program starts itself there, under this name. That
// process hands the listeners to the host, runs the shell, and kills the shell if the host dies.
const shellParent = "windtunnel-setup"

// hostSocket is the descriptor over which the parent of the shell sends the listeners, or the reason why it could not
// open them.
const hostSocket = 3

// RunSetupIfAsked runs the parent of a setup shell, or the helper of package sandbox, if this process was started for
// that, and then does not return. A program that uses RunSetup must call it first.
func RunSetupIfAsked() {
	sandbox.RunHelperIfAsked()
	if len(os.Args) > 1 && os.Args[0] == shellParent {
		os.Exit(runShell(os.Args[1], os.Args[2:]))
	}
}

func runShell(command string, ports []string) (code int) {
	unix.CloseOnExec(hostSocket)
	listeners, err := openPorts(ports)
	if err != nil {
		_, _ = unix.Write(hostSocket, []byte(err.Error())) // This fails only if the host has ended.
		return 1
	}
	if err := unix.Sendmsg(hostSocket, []byte{0}, unix.UnixRights(listeners...), nil, 0); err != nil {
		return 1
	}
	go func() {
		_, _ = os.NewFile(hostSocket, "host").Read(make([]byte, 1)) // The read returns when the host has ended.
		_ = unix.Kill(0, unix.SIGKILL)
	}()
	sh := exec.Command("/bin/sh", "-c", command)
	sh.Stdout, sh.Stderr = os.Stdout, os.Stderr
	if err := sh.Run(); sh.ProcessState == nil || !sh.ProcessState.Exited() {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return sh.ProcessState.ExitCode()
}

// openPorts returns listeners on loopback: for each port an IPv4 listener and, if the system has IPv6, an IPv6
// listener.
func openPorts(ports []string) (listeners []int, err error) {
	for _, text := range ports {
		port, _ := strconv.Atoi(text) // The host passes only valid numbers.
		four, err := listen(unix.AF_INET, &unix.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}})
		six, errSix := listen(unix.AF_INET6, &unix.SockaddrInet6{Port: port, Addr: [16]byte{15: 1}})
		switch {
		case errors.Is(errors.Join(err, errSix), unix.EADDRINUSE):
			return nil, fmt.Errorf("the setup command would reach the real program on port %d, and this system "+
				"allows no network namespace: stop that program, or give --with another port", port)
		case err != nil:
			return nil, fmt.Errorf("open port %d for the setup command: %w", port, err)
		case errSix == nil:
			listeners = append(listeners, six)
		}
		listeners = append(listeners, four)
	}
	return listeners, nil
}

func listen(family int, address unix.Sockaddr) (fd int, err error) {
	if fd, err = unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0); err != nil {
		return -1, err
	}
	err = errors.Join(unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1), unix.Bind(fd, address))
	if err == nil {
		err = unix.Listen(fd, unix.SOMAXCONN)
	}
	if err != nil {
		return -1, errors.Join(err, unix.Close(fd))
	}
	return fd, nil
}

// OccupiedPort returns one of the ports on which a real program of this machine listens, or 0.
func OccupiedPort(ports []int) int {
	const local, state, listens = 1, 3, "0A" // see proc_net(5)
	four, _ := os.ReadFile("/proc/net/tcp")  // a missing table has no listener
	six, _ := os.ReadFile("/proc/net/tcp6")
	for line := range strings.Lines(string(four) + string(six)) {
		fields := strings.Fields(line)
		for _, port := range ports {
			if len(fields) > state && fields[state] == listens &&
				strings.HasSuffix(fields[local], fmt.Sprintf(":%04X", port)) {
				return port
			}
		}
	}
	return 0
}

// shell is a running setup command.
type shell struct {
	listeners []net.Listener
	ended     chan error // receives the command's error, if any, and is then closed
	socket    *os.File
	output    tail
	wall      firewall.Firewall
}

// unshare is a variable so that a test can imitate a system without namespaces.
var unshare = sandbox.Unshare

// startShell starts a setup command. Its connections to the given ports of localhost arrive at the listeners of the
// returned shell. sockets has the Unix sockets that it may connect to, as in [firewall.Firewall].
func startShell(setup Setup, ports []int, sockets map[string]func(*os.File)) (*shell, error) {
	if err := firewall.Check(); err != nil {
		return nil, fmt.Errorf("the setup command is not run: %w", err)
	}
	args := []string{shellParent, setup.Command}
	for _, port := range ports {
		args = append(args, strconv.Itoa(port))
	}
	s := &shell{ended: make(chan error, 1), wall: firewall.Firewall{Sockets: sockets}}
	command := &exec.Cmd{
		Path: "/proc/self/exe", Args: args, Dir: setup.Folder, Env: setup.Env,
		Stdout: &s.output, Stderr: &s.output, WaitDelay: time.Second, SysProcAttr: &syscall.SysProcAttr{Setpgid: true},
	}
	unshare(command)
	if err := s.start(command); err != nil {
		s.stop()
		return nil, err
	}
	return s, nil
}

func (s *shell) start(command *exec.Cmd) error {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return os.NewSyscallError("socketpair", err)
	}
	s.socket, command.ExtraFiles = os.NewFile(uintptr(pair[0]), "own"), []*os.File{os.NewFile(uintptr(pair[1]), "its")}
	err = s.wall.Start(command)
	command.ExtraFiles[0].Close()
	if err != nil {
		s.wall.Close()
		return fmt.Errorf("start the setup command in %s: %w", command.Dir, err)
	}
	go func() {
		_ = command.Wait()                                // The exit code is checked below.
		_ = unix.Kill(-command.Process.Pid, unix.SIGKILL) // Kill the command's background processes.
		for _, refused := range s.wall.Close() {
			fmt.Fprintf(&s.output, "windtunnel: %s, which is not a simulated server\n", refused)
		}
		if code := command.ProcessState.ExitCode(); code != 0 {
			s.ended <- fmt.Errorf("the setup command has failed with exit code %d%s", code, s.output.lastLines())
		}
		close(s.ended)
	}()
	return s.receiveListeners(pair[0])
}

func (s *shell) receiveListeners(socket int) error {
	text, rights := make([]byte, 1024), make([]byte, 1024)
	n, size, _, _, err := unix.Recvmsg(socket, text, rights, unix.MSG_CMSG_CLOEXEC)
	if err != nil {
		return os.NewSyscallError("recvmsg", err)
	}
	messages, _ := unix.ParseSocketControlMessage(rights[:size]) // The kernel's messages are well-formed.
	if len(messages) == 0 && n == 0 {
		return errors.New("the process for the setup command has ended before it could start that")
	} else if len(messages) == 0 && text[0] == 0 { // There are no servers.
		return nil
	} else if len(messages) == 0 {
		return errors.New(string(text[:n]))
	}
	descriptors, err := unix.ParseUnixRights(&messages[0])
	for _, fd := range descriptors {
		file := os.NewFile(uintptr(fd), "listener")
		listener, failed := net.FileListener(file)
		file.Close()
		if failed == nil {
			s.listeners = append(s.listeners, listener)
		}
		err = errors.Join(err, failed)
	}
	return err
}

// stop kills the command if it still runs, and closes its ports.
func (s *shell) stop() {
	s.socket.Close()
	for _, listener := range s.listeners {
		listener.Close()
	}
}

// tail keeps the end of what is written to it.
type tail struct{ text []byte }

func (t *tail) Write(p []byte) (int, error) {
	const kept = 4 << 10
	t.text = append(t.text, p...)
	t.text = t.text[max(0, len(t.text)-kept):]
	return len(p), nil
}

// lastLines returns the last lines of the output, as the end of an error message.
func (t *tail) lastLines() string {
	const shown = 10
	lines := strings.Split(strings.TrimSpace(string(t.text)), "\n")
	if lines[0] == "" {
		return ", and has printed nothing"
	}
	return ":\n  " + strings.Join(lines[max(0, len(lines)-shown):], "\n  ")
}
