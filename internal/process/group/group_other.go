//go:build !unix

package group

import "os/exec"

// Run runs a command. Processes that it has started may outlive it here.
func Run(command *exec.Cmd) error { return command.Run() }

// RunWith is Run with another function that starts the command.
func RunWith(command *exec.Cmd, start func(*exec.Cmd) error) error {
	if err := start(command); err != nil {
		return err
	}
	return command.Wait()
}

// Guard does nothing here: the command may outlive this process.
func Guard(*exec.Cmd) error { return nil }

func detach(*exec.Cmd) {}
