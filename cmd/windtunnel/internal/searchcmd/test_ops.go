package searchcmd

import (
	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/gotest/typetest"
)

// OpsCommand writes a test of a type's operations.
type OpsCommand struct {
	Type string `arg:"" help:"The type, after its package: ./pool.Pool, or Pool in this directory."`
}

// Help returns what --help prints besides the flags.
func (*OpsCommand) Help() string {
	return "The test generates concurrent programs of the type's methods (docs/testing/types.md). It is printed: " +
		"write it to a file of the package, such as pool_ops_test.go, or to an empty folder if the type belongs to " +
		"another module. It is the test that `windtunnel test --types` generates: the constructor and the arguments " +
		"come from the package's tests, or else are guessed.\n"
}

// Run executes the command.
func (o *OpsCommand) Run(c *console.Console) error {
	defer c.ExitOnInterrupt()()
	text, err := typetest.Write(".", o.Type)
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	if _, err := c.Data.Write(text); err != nil {
		return exitcode.With(exitcode.NotWritten, err)
	}
	return nil
}
