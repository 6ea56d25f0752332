package searchcmd

import (
	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/sim/simvet"
)

// VetCommand checks packages against the determinism rules.
type VetCommand struct {
	Packages []string `arg:"" optional:"" help:"Packages, as for go vet; all below this directory by default."`
	Tags     string   `help:"Build tags, as for go vet." placeholder:"TAGS"`
}

// Run executes the command.
func (v *VetCommand) Run(c *console.Console) error {
	defer c.ExitOnInterrupt()()
	// TestTasks also checks the functions of test files that take a core.Env.
	findings, err := simvet.Packages(simvet.Config{
		Dir: ".", Patterns: v.Packages, Tags: v.Tags, TestTasks: true,
	})
	for _, finding := range findings {
		c.Printf("%s\n", finding)
	}
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	if len(findings) > 0 {
		return exitcode.With(exitcode.Failed, nil)
	}
	return nil
}
