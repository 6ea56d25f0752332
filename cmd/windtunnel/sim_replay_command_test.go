package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

func TestReplayOfATestsFailureRunsItsTest(t *testing.T) {
	folder := t.TempDir()
	t.Chdir(folder)
	require.NoError(t, os.MkdirAll("bank/testdata", 0o755))
	test := "package bank\n\nfunc TestDeposits(t *testing.T) {}\n"
	require.NoError(t, os.WriteFile("bank/bank_test.go", []byte(test), 0o600))
	require.NoError(t, os.WriteFile("go", []byte("#!/bin/sh\nprintf '[%s]' \"$@\"\nexit 1\n"), 0o700))
	t.Setenv("PATH", folder+string(filepath.ListSeparator)+os.Getenv("PATH"))
	for _, c := range []struct {
		scenario string
		flags    []string
		code     int
		want     string
	}{
		{"TestDeposits", nil, 1, "\n[test][./bank][-run][^TestDeposits$][-sim.replay=FILE]"},
		{
			"TestDeposits/two_at_once", []string{"--break", "g1 pushed"}, 1,
			"[-run][^TestDeposits$/^two_at_once$][-sim.replay=FILE][-sim.break=g1 pushed][-v]",
		},
		{"TestDeposits", []string{"--until", "7"}, 1, "[-sim.until=7][-v]"},
		{
			"TestDeposits", []string{"--explain", "--trace", "page.html", "--export", "chrome=run.json"}, 1,
			"[-sim.explain][-sim.trace=" + folder + "/page.html][-sim.export=chrome=" + folder + "/run.json]",
		},
		{"TestElsewhere", nil, 2, "\n  go test PACKAGE -run '^TestElsewhere$' -sim.replay=FILE\n"},
		{"somebody-elses", nil, 2, "this program has no scenario \"somebody-elses\"; `windtunnel scenarios` lists"},
	} {
		failure := &explore.Failure{Key: "once", Invariant: true}
		file := explore.NewFile(c.scenario, "random", 1, explore.Outcome{Failure: failure}, explore.Choices{})
		path, err := file.Write("out")
		require.NoError(t, err)
		var shown bytes.Buffer
		in := &console{ctx: t.Context(), out: &shown, err: &shown}
		require.Equal(t, c.code, execute(in, append([]string{"replay", path}, c.flags...)), shown.String())
		require.Contains(t, shown.String(), strings.ReplaceAll(c.want, "FILE", filepath.Join(folder, path)))
	}
}

func TestAStoppedTestShowsWhereItsGoroutinesAre(t *testing.T) {
	body := func(choice.Chooser, bool) explore.Outcome {
		o := explore.Outcome{Failure: &explore.Failure{Key: "a_test.go:9"}}
		for i, line := range []string{"reader a.go:3", "writer a.go:7", "reader a.go:4", "writer a.go:8"} {
			lane, text, _ := strings.Cut(line, " ")
			o.Trace = append(o.Trace, trace.Event{ID: uint64(i + 1), Step: uint64(i + 1), Lane: lane, Text: text})
		}
		return o
	}
	for _, c := range []struct {
		r    replayCommand
		code int
		want string
	}{
		{
			replayCommand{Until: 3}, 0,
			"step 3, 0s\nreader: a.go:4, at step 3\nwriter: a.go:7, at step 2\nthe last 3 of 3 events:\n",
		},
		{
			replayCommand{Break: "writer a.go:7"}, 0,
			"step 2, 0s\nreader: a.go:3, at step 1\nwriter: a.go:7, at step 2\n",
		},
		{replayCommand{Break: "nowhere"}, 1, "the run ended after 4 events with a_test.go:9\n"},
	} {
		var out bytes.Buffer
		in := &console{ctx: t.Context(), out: &out, err: &out}
		require.Equal(t, c.code, exitCode(in, c.r.stopTest(in, explore.File{}, body)))
		require.Contains(t, out.String(), c.want)
	}
}
