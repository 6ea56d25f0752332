//go:build !unix

package group

import (
	"os"
	"os/exec"
)

// Run runs a command. Processes that it has started may outlive it here.
func Run(command *exec.Cmd) error { return command.Run() }

// RunAndTell is Run here: only clusters, which need Linux, want to know the process.
func RunAndTell(command *exec.Cmd, _ func(*os.Process)) error { return command.Run() }

// Guard does nothing here: the command may outlive this process.
func Guard(*exec.Cmd) error { return nil }

func detach(*exec.Cmd) {}
