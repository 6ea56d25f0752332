//go:build unix

package loadcmd

import (
	"syscall"
)

// ownGroup puts a child into its own process group, which a terminal's Ctrl-C does not reach.
func ownGroup() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
