package demo

import (
	"context"
	"errors"
	"io"
	"os"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
)

// Execute runs the demo for one of its reintroduced bugs, named by fault, or for "all". It works in the clone of
// windtunnel that contains the working directory. terminal says whether out is a terminal. Each error is an
// *exitcode.Error.
func Execute(ctx context.Context, fault string, out io.Writer, terminal bool) error {
	faults, err := Select(fault)
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	clone, err := Open(".")
	if err != nil {
		return exitcode.With(exitcode.NotStarted, err)
	}
	screen := &Screen{Out: out, Terminal: terminal && os.Getenv("TERM") != "dumb"}
	screen.Color = screen.Terminal && os.Getenv("NO_COLOR") == ""
	err = clone.Show(ctx, screen, faults)
	switch {
	case ctx.Err() != nil:
		return exitcode.With(exitcode.Cancelled, nil)
	case errors.Is(err, ErrUnexpected):
		return exitcode.With(exitcode.Failed, err)
	case err != nil:
		return exitcode.With(exitcode.NotStarted, err)
	}
	return nil
}
