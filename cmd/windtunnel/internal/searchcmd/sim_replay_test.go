package searchcmd

import (
	"bytes"
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// lateReader is a scenario whose only task sleeps until 1 s of virtual time. It fails if the task wakes more than a
// millisecond late.
func lateReader(r *check.Run) {
	w := r.World(sim.Config{})
	w.Workload(w.AddNode("n1", func(core.Env) {}), "read", func(env core.Env) {
		_ = env.Sleep(env.Context(), core.Instant(time.Second).Sub(env.Now()))
		if w.Now() > time.Second+time.Millisecond {
			r.Fatalf("read at +%v", w.Now())
		}
	})
	w.Run()
}

func TestCampaignWritesAndPrintsTheShrunkFailure(t *testing.T) {
	scenario := check.Scenario("late", lateReader)
	search := explore.Campaign{Scenarios: []explore.Scenario{scenario}, Base: 5, Seeds: 5000, Collect: true}
	var out, problems bytes.Buffer
	s := &SimCommand{Out: t.TempDir(), Shrink: time.Minute}
	c := &console.Console{Ctx: context.Background(), Out: &out, Err: &problems}
	require.Equal(t, 1, c.ExitCode(s.runAndReport(c, search, nil)))
	require.Contains(t, problems.String(), " choices matters; ")
	require.Regexp(t, `\+1\.000s  n1/read  is delayed by 10ms\n`, problems.String())

	paths, err := filepath.Glob(filepath.Join(s.Out, "late-*.json"))
	require.NoError(t, err)
	require.Len(t, paths, 1)
	require.Contains(t, problems.String(), "replay: windtunnel replay "+textfmt.ShellQuote(paths[0])+"\n")
	file, err := explore.ReadFile(paths[0])
	require.NoError(t, err)
	// The only choice that matters delays the task "read" of the node n1. Its value 3 stands for 10 ms.
	require.Equal(t, explore.Choices{"stall n1#0/read 1": 3}, file.Choices)
	answer, err := explore.Replay(file, scenario.Body)
	require.NoError(t, err)
	require.Equal(t, explore.Identical, answer.Verdict)

	s.Shrink = 0
	s.Out = t.TempDir()
	require.Equal(t, 1, c.ExitCode(s.runAndReport(c, search, nil)))
	require.Contains(t, problems.String(), " choices were not the default\n")
}

// A replay with --break exits with a failure only if the run fails before it reaches the breakpoint.
func TestAReplayWithABreakpointFailsOnlyBeforeTheBreakpoint(t *testing.T) {
	file := explore.File{Scenario: "late", Choices: explore.Choices{"stall n1#0/read 1": 3}}
	stop := func(text string) (out bytes.Buffer, code int) {
		c := &console.Console{Ctx: context.Background(), Out: &out, Err: &out}
		r := ReplayCommand{Break: text}
		return out, c.ExitCode(r.replayToBreakpoint(c, file, lateReader))
	}
	_, code := stop("never")
	require.Equal(t, 1, code)
	_, code = stop("read at +1.01s")
	require.Zero(t, code, "it stopped in the step that fails")
}
