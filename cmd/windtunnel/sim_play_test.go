package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReportThatCannotBeWrittenIsReportedBeforeTheCampaign(t *testing.T) {
	t.Parallel()
	nowhere := filepath.Join(t.TempDir(), "no", "where")
	file := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	for flag, nowhere := range map[string]string{"--junit": nowhere, "--summary": nowhere, "--out": file} {
		code, out, problems := windtunnel(t, "sim", "everything", "--seeds", "1", flag, nowhere)
		require.Equal(t, 2, code)
		require.Contains(t, problems, nowhere)
		require.Empty(t, out, "the campaign must not begin")
	}
}

func TestTheSeedIsDerivedFromACommitHash(t *testing.T) {
	t.Parallel()
	const commit = "04bbf7204bbf7204bbf7204bbf7204bbf7204bbf"
	want := fmt.Sprintf("base seed %d, 1 scenarios\n", 0x04bbf7204bbf)
	for _, text := range []string{commit, commit[:12], strings.ToUpper(commit)} {
		code, out, problems := windtunnel(t, "sim", "everything", "--seeds", "1", "--seed-of", text)
		require.Zero(t, code, problems)
		require.Contains(t, out, want)
	}
	for _, text := range []string{"04bbf72", "main-is-not-a-hash", strings.Repeat("0", 40)} {
		code, _, problems := windtunnel(t, "sim", "everything", "--seeds", "1", "--seed-of", text)
		require.Equal(t, 2, code, text)
		require.Contains(t, problems, "12 hexadecimal digits")
	}
	code, _, _ := windtunnel(t, "sim", "everything", "--seed", "1", "--seed-of", commit)
	require.Equal(t, 2, code, "--seed and --seed-of exclude each other")
}
