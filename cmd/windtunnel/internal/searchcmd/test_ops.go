package searchcmd

import (
	"errors"
	"fmt"
	"os"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/base/outfile"
	"github.com/windtunnel/windtunnel/internal/search/gotest/opslib"
	"github.com/windtunnel/windtunnel/internal/search/gotest/search"
	"github.com/windtunnel/windtunnel/internal/search/gotest/typetest"
)

// OpsCommand writes a test of a type's operations.
type OpsCommand struct {
	Type  string `arg:"" help:"The type, after its package: ./pool.Pool, or Pool in this directory."`
	Write bool   `help:"Write the test into the package of the type, instead of printing it."`
}

// Help returns what --help prints besides the flags.
func (*OpsCommand) Help() string {
	return "The test generates concurrent programs of the type's methods (docs/testing/types.md). It is the test " +
		"that `windtunnel test --types` generates: the constructor and the arguments come from the package's tests, " +
		"or else are guessed, and the word EDIT marks what is missing. If your module does not require windtunnel, " +
		"--write adds a build constraint: `windtunnel test` then runs the file, and the go command ignores it. Put " +
		"the printed test of another module's type into an empty folder.\n"
}

// Run executes the command.
func (o *OpsCommand) Run(c *console.Console) error {
	defer c.ExitOnInterrupt()()
	draft, err := typetest.Write(".", o.Type)
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	if o.Write {
		return writeDraft(c, draft)
	}
	if _, err := c.Data.Write(draft.Source); err != nil {
		return exitcode.With(exitcode.NotWritten, err)
	}
	return nil
}

// writeDraft writes a generated test into its package. It never replaces a file, because the user may have edited it.
func writeDraft(c *console.Console, draft typetest.Draft) error {
	if draft.Path == "" {
		return exitcode.With(exitcode.Usage, errors.New("--write needs a type of your own module"))
	}
	if !draft.CanImport {
		draft.Source = opslib.AsDraft(draft.Source)
	}
	path := search.ShortPath(draft.Path)
	if _, err := os.Lstat(path); err == nil {
		return exitcode.With(exitcode.NotWritten, fmt.Errorf("%s exists: edit it, or remove it first", path))
	}
	if err := outfile.Write(path, draft.Source); err != nil {
		return exitcode.With(exitcode.NotWritten, err)
	}
	fmt.Fprintf(c.Writer(), "wrote %s; review its values and each EDIT, then run: windtunnel test %s --run '^%s$'\n",
		path, draft.Package, draft.Name)
	return nil
}
