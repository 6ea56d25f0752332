package loadcmd

import (
	"syscall"
)

// ownGroup puts a child into its own process group, which a console's Ctrl-C does not reach.
func ownGroup() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
