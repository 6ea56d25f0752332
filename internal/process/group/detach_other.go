//go:build !unix && !windows

package group

import "os/exec"

// Detach does nothing on this system.
func Detach(*exec.Cmd) {}
