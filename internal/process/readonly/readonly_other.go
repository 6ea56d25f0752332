//go:build !linux || !(amd64 || arm64)

package readonly

import (
	"errors"
	"os/exec"
)

// Start fails on this system.
func Start(*exec.Cmd) error { return errors.New("it needs Linux on amd64 or arm64") }
