package searchcmd

import (
	"fmt"
	"runtime"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/process/container"
)

// requireLinux returns an error on other systems, and prints how to run the same command in a container.
func requireLinux(c *console.Console) error {
	if runtime.GOOS == "linux" {
		return nil
	}
	// The command is not a part of the error, whose lines are folded.
	fmt.Fprintf(c.Err, "To run this in a Linux container:\n\n  %s\n\n", container.Command())
	return exitcode.With(exitcode.NotStarted,
		fmt.Errorf("this command needs Linux, not %s; see docs/start/platforms.md", runtime.GOOS))
}
