//go:build unix

package group

import (
	"fmt"
	"os/exec"
	"sync"
	"syscall"
)

// Guard arranges for a command to be killed when this process ends, however that happens. Call it before the command
// starts. It sets SysProcAttr: the command runs in the process group of the guard, which a terminal's Ctrl-C does not
// reach.
func Guard(command *exec.Cmd) error {
	leader, err := guard()
	if err != nil {
		return fmt.Errorf("group: guard: %w", err)
	}
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: leader.Process.Pid}
	return nil
}

// guard starts a shell that leads the process group of all guarded commands. When this process ends, the shell's stdin
// closes, and the shell kills its group, including itself. Nothing waits for the shell.
var guard = sync.OnceValues(func() (*exec.Cmd, error) {
	leader := exec.Command("/bin/sh", "-c", "read -r line; kill -9 0")
	leader.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	// leader holds the pipe's write end, and OnceValues keeps leader alive, so the pipe stays open until this process
	// ends.
	if _, err := leader.StdinPipe(); err != nil {
		return nil, err
	}
	return leader, leader.Start()
})
