package main

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// A workload's limit on how many nodes may be down also applies to the power cut at its end.
func TestClustersWorkloadsKeepTheirLimitInTheLastPowerCut(t *testing.T) {
	inClusterModule(t)
	_, out := testCommandLine(t, "test", "./operator", "--run", "^TestMirror", "--seed", "1", "--seeds", "1",
		"--for", "20m", "--shrink", "0")
	require.Regexp(t, `--- FAIL: \S+TestMirrorUnlimited.*\nno acknowledged write is lost`, out)
	require.NotRegexp(t, `(--- FAIL: \S+|also in )TestMirrorLimited`, out)
	require.Contains(t, out, "TestMirrorLimited, 1 run")
}

// The operator is the goroutine of a workload that performs administrative actions, such as a snapshot or an upgrade.
func TestClustersShrinkAndReplayTheActionsOfAnOperator(t *testing.T) {
	need.Nightly(t)
	inClusterModule(t)
	folder := t.TempDir()
	_, out := testCommandLine(t, "test", "./operator", "--run", "^TestActions", "--seed", "1", "--seeds", "12",
		"--for", "20m", "--shrink", "10m", "--out", folder)
	require.Regexp(t, `never +the action upgrade succeeds`, out)
	files, err := filepath.Glob(filepath.Join(folder, "*TestActions*.json"))
	require.NoError(t, err)
	require.Len(t, files, 1, out)

	_, out = testCommandLine(t, "test", "--replay", files[0])
	require.Contains(t, out, "identical")
	require.Regexp(t, `(?s)test: write 1 begins at a\n.* a: receives 1 from test\n.*test: a read succeeds at a`, out)
	file, err := explore.ReadFile(files[0])
	require.NoError(t, err)
	failedAt, err := time.ParseDuration(file.Failure.At)
	require.NoError(t, err)
	require.Less(t, failedAt, 10*time.Second, "the run ends before the workload's time is up")
	_, faults, _ := strings.Cut(out, "what goes wrong on its machines:")
	require.Equal(t, 1, strings.Count(faults, "the operator performs"), out)
	require.Regexp(t, `a after \S+: the operator performs "snapshot"`, faults)
}

func TestClustersWorkloadsReportAShutdownThatHangs(t *testing.T) {
	inClusterModule(t)
	folder := t.TempDir()
	_, out := testCommandLine(t, "test", "./operator", "--run", "^TestShutdown", "--seed", "1", "--seeds", "4",
		"--for", "20m", "--shrink", "0", "--out", folder)
	require.Equal(t, 1, strings.Count(out, "--- FAIL"), out)
	require.Regexp(t, `(?s)--- FAIL: \S+MustNotHang.*every server shuts down.*serveUntilSignal is at operator`, out)
	require.Contains(t, out, "the shutdown of b, which in some runs takes over 30s")
	files, err := filepath.Glob(filepath.Join(folder, "*TestShutdown*.json"))
	require.NoError(t, err)
	require.Len(t, files, 1, out)
	_, out = testCommandLine(t, "test", "--replay", files[0])
	require.Contains(t, out, "identical")
}

// The search varies how long a workload runs. A test that fails only after a short workload gets "cannot tell".
func TestClustersCannotTellIfATestReliesOnTheLongestWorkload(t *testing.T) {
	inClusterModule(t)
	flags := []string{"--seed", "1", "--seeds", "3", "--for", "20m", "--shrink", "0", "--out", t.TempDir()}
	code, out := testCommandLine(t, append([]string{"test", "./operator", "--run", "^TestLengthOf"}, flags...)...)
	require.Equal(t, exitcode.NotStarted, code, out)
	require.Regexp(t, `(?s)failed only after a short workload \(cannot tell\).*set For`, out)
	_, out = testCommandLine(t, append([]string{"test", "./operator", "--run", "^TestLengthBeyond"}, flags...)...)
	require.Regexp(t, `(?s)--- FAIL.*too short`, out)
}

// interrupter interrupts a command when the command prints a given text.
type interrupter struct {
	text      string
	interrupt func()
}

func (i interrupter) Write(printed []byte) (int, error) {
	if strings.Contains(string(printed), i.text) {
		i.interrupt()
	}
	return len(printed), nil
}

func TestClustersKeepTheirFailureAfterAnInterrupt(t *testing.T) {
	inClusterModule(t)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var out strings.Builder
	c := &console.Console{
		Ctx: ctx, StopNow: t.Context(), Interrupt: interrupt, Out: &out, Data: &out,
		Err: interrupter{"new failure", interrupt},
	}
	folder := t.TempDir()
	execute(c, []string{"test", "-v", "./operator", "--run=^TestActions", "--seed=1", "--for=20m", "--out", folder})
	require.Contains(t, out.String(), "not shrunk to the delays that matter: interrupted")
	files, err := filepath.Glob(filepath.Join(folder, "*TestActions*.json"))
	require.NoError(t, err)
	require.Len(t, files, 1, out.String())
	// The run that describes the failure has only a few seconds.
	if strings.Contains(out.String(), "what goes wrong on its machines") {
		require.FileExists(t, strings.TrimSuffix(files[0], ".json")+".html")
	}
	_, replayed := testCommandLine(t, "test", "--replay", files[0])
	require.Contains(t, replayed, "identical")
}
