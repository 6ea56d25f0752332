package searchcmd

import (
	"bytes"
	"context"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/search/shards"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// However a run ends, the commands sim and merge report it and return the matching exit code.
func TestSimAndItsMergeAccountForEveryEnd(t *testing.T) {
	fail := func(o *explore.Outcome) { o.Failure = &explore.Failure{Key: "a.go:1"} }
	block := func(o *explore.Outcome) { o.Failure = &explore.Failure{Key: "a.go:1", Blocked: true} }
	idle := func(o *explore.Outcome) { o.Faults = []explore.Fault{{Kind: "crash"}} }
	for says, way := range map[string]struct {
		code int
		end  func(*explore.Outcome) // changes the outcome of the third run
	}{
		"failures: 0":                 {exitcode.OK, func(*explore.Outcome) {}},
		"failed: s: a.go:1":           {exitcode.Failed, fail},
		"a.go:1, in 1 run":            {exitcode.Failed, block},
		"1 run could not be judged":   {exitcode.Failed, func(o *explore.Outcome) { o.Unknown = []string{"h"} }},
		"1 run differed when":         {exitcode.Failed, func(o *explore.Outcome) { o.Hash = 1 }},
		"can affect no node":          {exitcode.OK, idle},
		"started, but 3 were counted": {exitcode.NotStarted, func(*explore.Outcome) { runtime.Goexit() }},
	} {
		calls, s := 0, &SimCommand{Out: t.TempDir()}
		body := func(choice.Chooser, bool) (o explore.Outcome) {
			calls++
			if calls == 3 {
				way.end(&o)
			}
			return o
		}
		var out bytes.Buffer
		c := &console.Console{Ctx: t.Context(), Out: &out, Err: &out}
		// TwinEvery: 1 runs every seed twice, and compares the traces.
		code := c.ExitCode(s.runAndReport(c, explore.Campaign{
			Scenarios: []explore.Scenario{{Name: "s", Body: body}}, Base: 1, Seeds: 4, Parallel: 1, TwinEvery: 1,
		}, nil))
		require.Contains(t, out.String(), says)
		require.Equal(t, way.code, code, says)
		merge := shards.Merge{Folders: []string{s.Out}, Out: t.TempDir()}
		merged, err := merge.Read()
		require.NoError(t, err)
		require.Equal(t, way.code, merged.ExitCode(), says)
		require.Equal(t, way.code == exitcode.NotStarted, merged.Account.Missing() != 0, says)
		require.Equal(t, way.code == exitcode.OK, merged.Account.Passed == merged.Account.Started, says)
	}
}

func TestSimWithoutARunIsNoSuccess(t *testing.T) {
	var out bytes.Buffer
	c, s := &console.Console{Ctx: t.Context(), Out: &out, Err: &out}, &SimCommand{Out: t.TempDir()}
	require.Equal(t, exitcode.NotStarted, c.ExitCode(s.runAndReport(c, explore.Campaign{Seeds: 1}, nil)))
	require.Contains(t, out.String(), "nothing was checked")
}

// A panic is pending if the run ends while the panicking task still runs its deferred calls.
func TestSimNamesPendingPanicsAndWorkloadsThatNeverRan(t *testing.T) {
	scenario := check.Scenario("open", func(r *check.Run) {
		w := r.World(sim.Config{})
		w.AddNode("s", func(env core.Env) {
			defer env.Sleep(context.Background(), time.Hour)
			panic("lost")
		})
		w.Workload(w.AddNode("a", nil), "work", func(env core.Env) { env.Sleep(context.Background(), time.Minute) })
		w.Run()
		w.Workload(w.AddNode("b", nil), "late", func(core.Env) {})
	})
	var out bytes.Buffer
	c, s := &console.Console{Ctx: t.Context(), Out: &out, Err: &out}, &SimCommand{Out: t.TempDir()}
	search := explore.Campaign{Scenarios: []explore.Scenario{scenario}, Base: 1, Seeds: 3}
	require.Equal(t, exitcode.NotStarted, c.ExitCode(s.runAndReport(c, search, nil)), &out)
	require.Regexp(t, `(?s)a panic in s/boot.*workload b/late in open.*nothing was checked`, out.String())
}

func TestShrinkingMakesItsMinimumRunsUnlessATimeLimitIsGiven(t *testing.T) {
	for _, flags := range [][]string{nil, {"--shrink=10s"}} {
		var sim SimCommand
		var test TestCommand
		for _, command := range []any{&sim, &test} {
			_, err := kong.Must(command).Parse(slices.Clone(flags))
			require.NoError(t, err)
		}
		require.Equal(t, flags == nil, sim.minShrinkRuns > 0)
		require.Equal(t, flags == nil, test.config(&console.Console{}, 1).Overtime)
	}
}

// A search may extend its default time limit, but not a limit from --for, nor the limit of --types.
func TestOnlyTheDefaultTimeOfASearchGrows(t *testing.T) {
	for flag, want := range map[string]time.Duration{"--seed=1": 10 * time.Minute, "--for=1m": 0, "--types": 0} {
		var test TestCommand
		_, err := kong.Must(&test).Parse([]string{flag})
		require.NoError(t, err)
		require.Equal(t, want, test.config(&console.Console{}, 1).MaxFor, flag)
	}
}
