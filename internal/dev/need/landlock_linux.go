package need

import (
	"syscall"
	"testing"
)

// Landlock marks a test that confines a process, as `windtunnel test --types` does.
func Landlock(t testing.TB) {
	t.Helper()
	const createRuleset, askVersion, minVersion = 444, 1, 3
	version, _, errno := syscall.Syscall(createRuleset, 0, 0, askVersion)
	Installed(t, "Linux 6.2 with Landlock", errno == 0 && version >= minVersion)
}
