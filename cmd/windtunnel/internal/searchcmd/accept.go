package searchcmd

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/accept"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
)

// AcceptCommand lists failures as accepted.
type AcceptCommand struct {
	Files    []string `arg:"" optional:"" help:"Failure files of Go tests."`
	All      bool     `help:"Accept all failures of the last search in this module." env:"-"`
	Reason   string   `help:"Why they may stay, for whoever reads the list." placeholder:"TEXT" required:"" env:"-"`
	Failures string   `help:"Directory in each package instead of testdata/failures." placeholder:"DIR"`
}

// Help returns what --help prints besides the flags.
func (*AcceptCommand) Help() string {
	return "It adds each file to accepted.yaml in the failure folder of its package, and copies it there if it lies " +
		"elsewhere. Commit both. A search still replays an accepted failure, but passes; verify and bisect leave " +
		"its runs out. To take it back, remove its line.\n"
}

// Run executes the command.
func (a *AcceptCommand) Run(c *console.Console) error {
	last, err := a.selection()
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	failures, homes := make([]resolved, len(last.Files)), make([]string, len(last.Files))
	for i, path := range last.Files { // Nothing is written unless all files are right.
		if failures[i], err = resolve(path); err == nil && failures[i].suite == nil {
			err = fmt.Errorf("%s is a failure of a simulation, and only failures of Go tests can be accepted", path)
		}
		if err == nil {
			homes[i], err = accept.Home(c.Ctx, failures[i].Kept, last.Failures)
		}
		if err != nil {
			return exitcode.With(exitcode.Usage, err)
		}
	}
	for i, f := range failures {
		list, earlier, err := accept.Add(f.Kept, homes[i], strings.TrimSpace(a.Reason))
		switch name := f.File.Scenario + ": " + f.File.Failure.Key; {
		case err != nil:
			return err
		case earlier != "":
			c.Printf("already accepted: %s\n  %s\n", name, earlier)
		default:
			c.Printf("accepted: %s\n  in %s\n", name, search.ShortPath(list))
		}
	}
	if len(last.Unfiled) > 0 {
		return fmt.Errorf("a failure without a file cannot be accepted; fix it, or --skip its test:\n  %s",
			strings.Join(last.Unfiled, "\n  "))
	}
	return nil
}

// selection returns the failures that the flags name.
func (a *AcceptCommand) selection() (last accept.Search, err error) {
	switch {
	case a.All == (len(a.Files) > 0):
		return last, errors.New("name failure files, or use --all for the failures of the last search")
	case strings.TrimSpace(a.Reason) == "":
		return last, errors.New("--reason is empty, must say why the failures may stay")
	case a.All:
		last, err = accept.Last()
	default:
		last.Files = a.Files
	}
	last.Failures = cmp.Or(a.Failures, last.Failures, gotest.DefaultFailures)
	if wrong := gotest.CheckFailures(last.Failures); wrong != nil {
		return last, fmt.Errorf("--failures: %w", wrong)
	}
	return last, err
}
