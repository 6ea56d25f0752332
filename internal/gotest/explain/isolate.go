package explain

import (
	"os"
	"os/exec"

	"github.com/windtunnel/windtunnel/internal/gotest/plaintest"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/process/group"
	"github.com/windtunnel/windtunnel/internal/process/sandbox"
)

// A Generator is a run.Harness whose tests are in no file, and make calls that no author has chosen.
type Generator interface {
	// WritePlain replaces plaintest.Write.
	WritePlain(t run.Test, f plaintest.Finding) (plaintest.Source, error)
	// Confine keeps a process from starting others, and from changing files outside of its TMPDIR.
	Confine(command *exec.Cmd)
}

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
	if g, ok := t.Harness.(Generator); ok {
		folder, err := group.RunFolder()
		if err != nil {
			return err
		}
		defer os.RemoveAll(folder)
		command.Env = append(command.Env, group.TempVariables(folder)...)
		g.Confine(command)
	}
	defer group.KillMarked(command, mark)
	if t.Outside {
		return group.Run(command)
	}
	return sandbox.Run(command)
}
