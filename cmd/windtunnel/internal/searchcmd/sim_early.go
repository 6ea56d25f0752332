package searchcmd

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/story"
)

// earlyFailures reports new failures while the campaign is running, each cause once. Their files are written at once,
// so that a campaign that is killed loses none. When it ends, the shrunk failure replaces the content.
type earlyFailures struct {
	command  *SimCommand
	console  *console.Console
	base     uint64 // seed
	began    time.Time
	reported []earlyFailure
}

// earlyFailure is a failure that is not shrunk yet.
type earlyFailure struct {
	campaign.Failure
	scenario string
}

// find returns the reported failure with the cause of f. It is empty if there is none.
func (e *earlyFailures) find(scenario string, f *explore.Failure) campaign.Failure {
	for _, reported := range e.reported {
		if reported.scenario == scenario && reported.Cause.Same(f) {
			return reported.Failure
		}
	}
	return campaign.Failure{}
}

// report prints a failure and writes its file, unless one with the same cause was reported.
func (e *earlyFailures) report(scenario string, found explore.Found) {
	if e.find(scenario, found.Outcome.Failure).Cause.Key != "" {
		return
	}
	failure := campaign.Failure{Cause: *found.Outcome.Failure, Annotated: e.command.GitHub}
	brief := story.Of(e.base, found, e.command.seedCommand(scenario, found.Seed))
	brief.Strategy = e.command.Strategy
	if found.Diverged == nil && !failure.Cause.Blocked {
		path, err := found.File.Write(e.command.Out)
		if err != nil {
			e.console.Problem(err)
		} else {
			failure.File, brief.Replay = path, "windtunnel replay "+path
		}
	}
	fmt.Fprintf(e.console.Err, "--- new failure: %s, after %v\n%s",
		scenario, time.Since(e.began).Round(time.Second), brief.Brief())
	if len(e.reported) == 0 && !e.command.StopEarly {
		fmt.Fprintln(e.console.Err, "the search continues, and shrinks new failures at its end")
	}
	if failure.Annotated {
		campaign.Annotate(e.console.Err, scenario, failure)
	}
	e.reported = append(e.reported, earlyFailure{failure, scenario})
}

// seedCommand returns the command that repeats the run of a seed.
func (s *SimCommand) seedCommand(scenario string, seed uint64) string {
	return fmt.Sprintf("windtunnel sim %s --seed %d --seeds 1 --strategy %s", scenario, seed, s.Strategy)
}
