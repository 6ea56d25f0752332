package searchcmd

import (
	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/search/demo"
)

// DemoCommand shows how the simulator finds one of nine known bugs, F1 to F9, after it is reintroduced.
type DemoCommand struct {
	Fault string `arg:"" optional:"" default:"F4" help:"F1 to F9, F5-lock, or all."`
}

// Help returns what --help prints besides the flags.
func (*DemoCommand) Help() string {
	return "Reintroduces a bug by a build overlay, searches for it, shrinks and reports the failure, replays it, and " +
		"checks that the real code passes the same seed. It needs a clone of windtunnel and the go command, and " +
		"writes only below out/demo.\n\n" + demo.List("    ") + "\n" +
		"Exit codes: 0 every step had its expected result, 1 one did not, 2 wrong usage, 3 could not run, " +
		"130 interrupted.\n"
}

// Run executes the command.
func (d *DemoCommand) Run(c *console.Console) error {
	c.StopOnBrokenPipe()
	return demo.Execute(c.Ctx, d.Fault, c.Out, c.IsTerminal())
}
