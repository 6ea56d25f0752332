package searchcmd

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/findings/campaign"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/story"
)

// ReplayCommand reproduces a recorded failure.
type ReplayCommand struct {
	Failure string `arg:"" help:"Failure file of a scenario, simtest, Go test, ops.Check or cluster."`
	Explain bool   `help:"Also show the closest run that passes, and when the failure became likely."`
	Until   uint64 `help:"Stop after this step and print the state of every node." placeholder:"STEP"`
	Break   string `help:"The same after the first event with this text: 'g1 pushed'." placeholder:"TEXT"`
	pictures
}

// maxSimilar is how many similar schedules are tried before a failure is reported as gone.
const maxSimilar = 200

// Run executes the command.
func (r *ReplayCommand) Run(c *console.Console) error {
	file, err := explore.ReadFile(r.Failure)
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	if r.point().IsSet() && (r.Explain || r.wanted()) {
		return exitcode.With(exitcode.Usage, errors.New(
			"--explain, --trace and --export need a complete run: omit --until and --break"))
	}
	scenario, err := scenarioOf(r.Failure, file)
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	if scenario == nil {
		return r.replayOther(c, file)
	}
	if r.point().IsSet() {
		return r.stop(c, file, scenario.Play)
	}
	return r.replay(c, file, check.Scenario(file.Scenario, scenario.Play).Body)
}

// replay runs a failure to its end and prints its report.
func (r *ReplayCommand) replay(c *console.Console, file explore.File, body explore.Body) error {
	wanted, err := r.begin()
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	answer, err := explore.Nearness{Runs: maxSimilar, Progress: nearbyProgress(c, time.Now)}.Replay(c.Ctx, file, body)
	if err != nil {
		return exitcode.With(exitcode.NotStarted, err)
	}
	if _, _, isTest := search.TestOf(file.Scenario); isTest && answer.Unjudged() && c.Ctx.Err() == nil {
		return exitcode.With(exitcode.NotStarted, fmt.Errorf("the test cannot run: %s", answer.Outcome.Unknown[0]))
	}
	c.Printf("%s\n", answer.Explain(file))
	if c.Ctx.Err() != nil {
		return exitcode.With(exitcode.Cancelled, nil)
	}
	report := story.OfReplay(file, answer, "")
	if r.Explain && answer.Verdict != explore.Gone {
		report = story.Explain(c.Ctx, body, file, answer)
	}
	report.Replay = campaign.ReplayCommand(r.Failure)
	pictureErr := draw(wanted, findings.Failure{File: file, Story: report})
	if answer.Verdict != explore.Gone {
		c.Printf("%s", report.Text())
	}
	switch {
	case answer.Verdict != explore.Gone:
		return exitcode.With(exitcode.Failed, pictureErr)
	case pictureErr != nil:
		return exitcode.With(exitcode.NotWritten, pictureErr)
	}
	return nil
}

// nearbyProgress returns a function that reports once a second how many similar schedules were tried.
func nearbyProgress(c *console.Console, now func() time.Time) func(tried int) {
	last := now()
	return func(tried int) {
		if at := now(); at.Sub(last) >= time.Second {
			last = at
			fmt.Fprintf(c.Err, "the recorded choices pass; tried %d of %d similar schedules\n", tried, maxSimilar)
		}
	}
}

// ScenariosCommand lists the scenarios.
type ScenariosCommand struct{}

// Run executes the command.
func (ScenariosCommand) Run(c *console.Console) error {
	family := ""
	for _, s := range scenarios.All() {
		if s.Family != family {
			family = s.Family
			c.Printf("%s\n", family)
		}
		c.Printf("  %-28s %s\n", s.ID, s.Line)
		if len(s.Invariants) > 0 {
			c.Printf("  %-28s checks: %s\n", "", strings.Join(s.Invariants, ", "))
		}
	}
	return nil
}
