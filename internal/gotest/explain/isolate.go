package explain

import (
	"os/exec"

	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/process/group"
	"github.com/windtunnel/windtunnel/internal/process/sandbox"
)

// cannotIsolate returns why runIsolated cannot run a test on this system, or nil.
func cannotIsolate(t run.Test) error {
	if t.Outside {
		return nil
	}
	return sandbox.Check()
}

// runIsolated runs a binary without the seeded scheduler. It reaches real servers only if the test may.
func runIsolated(t run.Test, command *exec.Cmd) error {
	mark := "WINDTUNNEL_PLAIN_RUN=" + group.RunName()
	command.Env = append(command.Environ(), mark)
	defer group.KillMarked(command, mark)
	if t.Outside {
		return group.Run(command)
	}
	return sandbox.Run(command)
}
