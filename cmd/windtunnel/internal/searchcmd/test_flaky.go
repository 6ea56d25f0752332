package searchcmd

import (
	"errors"
	"fmt"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/search/gotest/flaky"
)

// searchFlaky reproduces the failures of the tests that --flaky names.
func (t *TestCommand) searchFlaky(c *console.Console, base uint64) error {
	if t.Pattern != "." || t.Replay+t.Changed+t.Out != "" || t.Shard.Count() > 1 || t.guidanceFlags().Cover {
		return exitcode.With(exitcode.Usage, errors.New("--flaky selects its tests and searches them several times, "+
			"so it cannot be combined with --run, --replay, --changed-since, --out, --shard or --cover"))
	}
	targets, err := flaky.Targets(t.Flaky)
	if err != nil {
		return exitcode.With(exitcode.Usage, fmt.Errorf("--flaky: %w", err))
	}
	options := flaky.Options{Packages: t.Packages, Loop: !t.NoLoop}
	result, failed := flaky.Search(c.Ctx, t.config(c, base), options, targets)
	return t.finish(c, result, failed, nil)
}
