package findings_test

import (
	"bytes"
	"context"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/findings"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestDamagedFailureFilesAreReported(t *testing.T) {
	kept, unreadable := findings.Read(t.TempDir() + "/none")
	require.Empty(t, unreadable)
	require.Empty(t, kept)

	folder := t.TempDir()
	failure := &explore.Failure{Key: "once", Invariant: true}
	file := explore.NewFile("everything", "random", 1, explore.Outcome{Failure: failure}, explore.Choices{})
	path, err := file.Write(folder)
	require.NoError(t, err)
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	for name, content := range map[string]string{
		"results.json": `{"job": 1}`,               // not a failure file
		"half.json":    string(text[:len(text)/2]), // a full disk
		"empty.json":   "",
		"newer.json":   strings.Replace(string(text), `"format": 1`, `"format": 99`, 1),
		"unknown.json": strings.Replace(string(text), `"seed"`, `"config": {"machine features": "warp"}, "seed"`, 1),
	} {
		require.NoError(t, os.WriteFile(folder+"/"+name, []byte(content), 0o600))
	}
	kept, unreadable = findings.Read(folder)
	require.Len(t, kept, 1)
	require.Equal(t, path, kept[0].Path)
	require.Len(t, unreadable, 4)
	for i, name := range []string{"empty.json", "half.json", "newer.json", "unknown.json"} {
		require.ErrorContains(t, unreadable[i], name)
	}
	require.ErrorContains(t, unreadable[3], `its run had the feature "warp"`)
}

func TestCausesAreKeysAndFunctionsNotMessages(t *testing.T) {
	var causes findings.ByCause[[]string]
	for _, f := range []explore.Failure{
		{Key: "a.go:1", Function: "f", Message: "first"},
		{Key: "once", Invariant: true, Function: "f", Message: "invariant"},
		{Key: "a.go:2", Function: "f", Message: "same function"},
		{Key: "once", Invariant: true, Message: "same invariant"},
	} {
		messages, _ := causes.Add("s", &f)
		*messages = append(*messages, f.Message)
	}
	require.Equal(t, []*[]string{{"first", "same function"}, {"invariant", "same invariant"}}, causes.Of("s"))
	require.Nil(t, causes.Find("other", &explore.Failure{Key: "a.go:1"}))
}

func TestAnnotationsNameTheirPlaceAndReplay(t *testing.T) {
	var b bytes.Buffer
	findings.Report{Cases: []findings.Case{
		{
			Verdict: findings.Failed, Title: "T", Message: "m", Replay: "windtunnel replay b.json",
			Cause: explore.Failure{Key: "data race at a/b.go:22"},
		},
		{Verdict: findings.Accepted, Title: "accepted"},
		{Verdict: findings.Failed, Title: "annotated", Annotated: true},
	}}.Annotations(&b)
	require.Equal(t, "::error file=a/b.go,line=22,title=T::m%0Areplay: windtunnel replay b.json\n", b.String())
}

func TestInterruptedReplayDoesNotSayThatAFailureIsGone(t *testing.T) {
	failed := explore.Outcome{Failure: &explore.Failure{Key: "once"}}
	kept := findings.Kept{Path: "a.json", File: explore.NewFile("s", "random", 1, failed, explore.Choices{})}
	passes := func(choice.Chooser, bool) explore.Outcome { return explore.Outcome{} }
	ctx, cancel := context.WithCancel(t.Context())
	replayed, err := kept.Replay(ctx, passes, 2, nil)
	require.NoError(t, err)
	require.Equal(t, explore.Gone, replayed.Verdict)
	cancel()
	_, err = kept.Replay(ctx, passes, 2, nil)
	require.ErrorIs(t, err, context.Canceled)
}
