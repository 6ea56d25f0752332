package searchcmd

import (
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/search/campaign"
	"github.com/windtunnel/windtunnel/internal/simlib/findings"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

// restartWithDetector runs the command again in a build with -race. It returns only if that fails.
func restartWithDetector(c *console.Console) error {
	fmt.Fprintln(c.Err, "building windtunnel with the race detector")
	err := campaign.RunWithDetector(c.Ctx)
	if c.Ctx.Err() != nil {
		return exitcode.With(exitcode.Cancelled, nil)
	}
	return exitcode.With(exitcode.NotStarted, err)
}

// replayable filters the failure files that earlier searches have kept. It returns the failures that were found with
// the same setting of --race as this search has. Runs with and without --race have different checks and steps, so a
// failure would wrongly seem to be gone under the other setting.
func (s *simFailures) replayable(kept []findings.Kept) []findings.Kept {
	remedy := "search with --race"
	if s.Race {
		remedy = "search without --race"
	}
	return slices.DeleteFunc(kept, func(k findings.Kept) bool {
		isOther := settings.DetectsDataRaces(k.File.Config) != s.Race
		if isOther {
			s.replays.AddGap("the failure "+k.Path, remedy)
		}
		return isOther
	})
}
