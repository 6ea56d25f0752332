//go:build !linux

package group

import "os/exec"

// KillMarked does nothing here: a descendant that has left the process group of a command may outlive it.
func KillMarked(*exec.Cmd, string) {}
