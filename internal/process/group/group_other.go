//go:build !unix

package group

import "os/exec"

// Run runs a command so that Ctrl-C in the console does not reach it. On this system, processes that the command has
// started may outlive it.
func Run(command *exec.Cmd) error { return RunWith(command, (*exec.Cmd).Start) }

// RunWith is like Run, but calls start to start the command.
func RunWith(command *exec.Cmd, start func(*exec.Cmd) error) error {
	Detach(command)
	if err := start(command); err != nil {
		return err
	}
	return command.Wait()
}

// Guard does nothing on this system, so the command may outlive this process. On Unix, it arranges for the command to
// be killed when this process ends.
func Guard(*exec.Cmd) error { return nil }
