//go:build !unix && !windows

package group

import "os/exec"

func detach(*exec.Cmd) {}
