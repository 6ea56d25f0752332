package group

import (
	"os/exec"
	"syscall"
)

// Detach keeps the console's Ctrl-C away from a command. A test that Ctrl-C has ended would seem to have failed.
func Detach(command *exec.Cmd) {
	command.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
