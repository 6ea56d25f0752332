package searchcmd

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/bisect"
	"github.com/windtunnel/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
	"github.com/windtunnel/windtunnel/internal/recheck"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// BisectCommand finds the commit that introduced a failure.
type BisectCommand struct {
	Failure string        `arg:"" help:"Failure file of a scenario, simtest, Go test, ops.Check or cluster."`
	Good    string        `arg:"" help:"A commit without the failure."`
	Bad     string        `arg:"" help:"A later commit with it."`
	Seeds   int           `help:"Runs of each search." default:"200"`
	For     time.Duration `help:"Time limit of each search of a Go test." default:"1m"`
	Tags    string        `help:"Build tags, as for go test." placeholder:"TAGS"`
	testServers
}

// Help returns what --help prints besides the flags.
func (*BisectCommand) Help() string {
	return "It runs git bisect in a temporary work tree. Each commit gets a replay, similar schedules and a search. " +
		"Further searches of the named commit and its parents say how sure the result is. A Go test gets the servers " +
		"of its failure file, unless --with replaces them.\n\n" +
		"Exit codes: 0 one commit is named, 2 wrong usage, 3 could not run, or GOOD or BAD is not what it should be, " +
		"4 not sure, 130 interrupted.\n"
}

// Run executes the command.
func (b *BisectCommand) Run(c *console.Console) error {
	plan, err := b.plan()
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	result, err := bisect.Bisection{
		Plan: plan, Good: b.Good, Bad: b.Bad, Step: []string{self, "bisect-step"},
		Progress: (&console.Console{Out: c.Err}).Writer(),
	}.Run(c.Ctx)
	switch {
	case c.Ctx.Err() != nil:
		return exitcode.With(exitcode.Cancelled, nil)
	case err != nil:
		return err
	}
	c.Printf("%v", result)
	if !result.Sure() {
		return exitcode.With(exitcode.Incomplete, nil)
	}
	return nil
}

// plan reads the failure, and finds the test that can have it.
func (b *BisectCommand) plan() (bisect.Plan, error) {
	if b.Seeds <= 0 || b.For <= 0 {
		return bisect.Plan{}, errors.New("--seeds and --for must be positive")
	}
	file, err := explore.ReadFile(b.Failure)
	if err != nil {
		return bisect.Plan{}, err
	}
	// The searches must be independent of the run that is known to fail, and the same in every call.
	plan := bisect.Plan{Question: recheck.Question{
		File: file, Tags: b.Tags, With: b.with(), Seed: explore.SeedAt(^file.Seed, 1), Seeds: b.Seeds, For: b.For,
	}}
	if err := b.validateServers(false); err != nil {
		return plan, err
	}
	if _, _, ok := search.TestOf(file.Scenario); ok {
		return plan, b.checkRecordedServers(file)
	}
	if plan.With.IsSet() {
		return plan, fmt.Errorf("--with is only for the failure of a Go test, and %s is of a simulation", b.Failure)
	}
	location, test := "github.com/windtunnel/windtunnel/scenarios", "TestScenarios/"+file.Scenario
	if _, unknown := chosenScenarios([]string{file.Scenario}); unknown != nil {
		location, test = findSimtest(file.Scenario)
	}
	if location == "" {
		return plan, fmt.Errorf("%s: no test below this folder has the scenario %q", b.Failure, file.Scenario)
	}
	plan.Package, plan.Pattern = location, exactly(test)
	return plan, nil
}

// checkRecordedServers returns an error if the servers of a failure cannot be used. Files travel between machines, so
// only a flag can name a command.
func (b *BisectCommand) checkRecordedServers(file explore.File) error {
	recorded, err := run.WithOf(file)
	if err == nil && recorded.Setup != "" && !b.with().IsSet() {
		return fmt.Errorf("a failure file does not run its setup command by itself; if you trust it, add%s",
			recorded.Flags())
	}
	return err
}

// BisectStepCommand is what git bisect run calls for BisectCommand.
type BisectStepCommand struct {
	Folder string `arg:"" help:"The temporary folder of the bisection."`
	Search int    `arg:"" help:"The number of the search."`
}

// Run executes the command.
func (b *BisectStepCommand) Run(c *console.Console) error {
	code, err := bisect.Step(c.Ctx, b.Folder, b.Search, c.Err)
	if code == exitcode.OK {
		return nil
	}
	return exitcode.With(code, err)
}
