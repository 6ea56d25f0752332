//go:build !unix

package group

import "os/exec"

// Run runs a command, which a console's Ctrl-C does not reach. Processes that it has started may outlive it here.
func Run(command *exec.Cmd) error { return RunWith(command, (*exec.Cmd).Start) }

// RunWith is like Run, but calls start to start the command.
func RunWith(command *exec.Cmd, start func(*exec.Cmd) error) error {
	Detach(command)
	if err := start(command); err != nil {
		return err
	}
	return command.Wait()
}

// Guard does nothing here: the command may outlive this process.
func Guard(*exec.Cmd) error { return nil }
