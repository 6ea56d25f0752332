package guest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"

	"golang.org/x/sys/unix"
)

// A forkServer is a process with the binary, arguments and environment of a guest, which has stopped when the dynamic
// loader was done. Forking it costs a fraction of loading the libraries of PostgreSQL. It exits when the host does. See
// trap/fork_server.c.
type forkServer struct {
	command *exec.Cmd
	socket  *os.File
}

// maxForkServers bounds the number of fork servers, for tests whose arguments differ from run to run.
const maxForkServers = 16

// forkServers lists the running fork servers, the most recently used last. Its lock also guards their sockets.
var forkServers struct {
	sync.Mutex
	all []*forkServer
}

// startByFork starts a command by forking its fork server. Its standard output and error both go to output.
func startByFork(command *exec.Cmd, output *os.File) error {
	folder, err := os.Open(command.Dir)
	if err != nil {
		return err
	}
	defer folder.Close()
	files := slices.Concat([]*os.File{output, output}, command.ExtraFiles, []*os.File{folder})
	forkServers.Lock()
	defer forkServers.Unlock()
	for range 2 { // Retry once: an idle fork server may have been killed.
		var s *forkServer
		if s, err = takeForkServer(command); err != nil {
			return err
		}
		if command.Process, err = s.fork(files); err == nil {
			forkServers.all = append(forkServers.all, s)
			return nil
		}
		s.stop()
	}
	return fmt.Errorf("fork: %w", err)
}

// takeForkServer removes the fork server of a command from forkServers and returns it. If the command has none, it
// makes room and starts a fork server.
func takeForkServer(command *exec.Cmd) (*forkServer, error) {
	for i, s := range forkServers.all {
		if slices.Equal(s.command.Args, command.Args) && slices.Equal(s.command.Env, command.Env) {
			forkServers.all = slices.Delete(forkServers.all, i, i+1)
			return s, nil
		}
	}
	if len(forkServers.all) == maxForkServers {
		forkServers.all[0].stop()
		forkServers.all = slices.Delete(forkServers.all, 0, 1)
	}
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socketpair", err)
	}
	own, inherited := os.NewFile(uintptr(pair[0]), "fork server"), os.NewFile(uintptr(pair[1]), "fork server")
	defer inherited.Close()
	s := &forkServer{socket: own, command: &exec.Cmd{
		Path: command.Path, Args: command.Args, Env: command.Env, Dir: "/", SysProcAttr: command.SysProcAttr,
		ExtraFiles: []*os.File{inherited},
	}}
	if _, err := startAtFixedAddresses(s.command); err != nil {
		return nil, errors.Join(err, own.Close())
	}
	return s, nil
}

// fork returns a new child of this process. The child leads a process group, and the last of files is its working
// folder.
func (s *forkServer) fork(files []*os.File) (*os.Process, error) {
	var fds []int
	for _, file := range files {
		fds = append(fds, int(file.Fd()))
	}
	if err := unix.Sendmsg(int(s.socket.Fd()), []byte{0}, unix.UnixRights(fds...), nil, unix.MSG_NOSIGNAL); err != nil {
		return nil, err
	}
	var pid int32
	if err := binary.Read(s.socket, binary.NativeEndian, &pid); err != nil {
		return nil, err
	}
	if pid < 0 {
		return nil, unix.Errno(-pid)
	}
	_ = unix.Setpgid(int(pid), int(pid)) // The child does this too, but a kill of its group may come first.
	return os.FindProcess(int(pid))
}

func (s *forkServer) stop() {
	s.socket.Close()
	_ = s.command.Process.Kill() // The process may have ended.
	_ = s.command.Wait()
}
