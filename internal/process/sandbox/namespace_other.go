//go:build !linux

package sandbox

import "os/exec"

// Unshare does nothing on a system without network namespaces.
func Unshare(*exec.Cmd) {}

// RunHelperIfAsked does nothing on a system without network namespaces.
func RunHelperIfAsked() {}
