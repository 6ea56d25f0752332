//go:build unix

package group

import (
	"os/exec"
	"syscall"
)

// Run runs a command in a process group of its own, and kills what is left of the group when the command has ended or
// its context is done. A terminal's Ctrl-C does not reach it.
func Run(command *exec.Cmd) error { return RunWith(command, (*exec.Cmd).Start) }

// RunWith is like Run, but calls start to start the command.
func RunWith(command *exec.Cmd, start func(*exec.Cmd) error) error {
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	kill := func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGKILL) }
	command.Cancel = kill
	if err := start(command); err != nil {
		return err
	}
	err := command.Wait()
	_ = kill() // the group may have ended
	return err
}

// Detach keeps signals for the group of this process away from a command.
func Detach(command *exec.Cmd) { command.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }
