package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// `windtunnel replay` finds the test of each released failure file, and fails with the key that the file has stored.
// Only the key of a node's exit differs: this version adds the source line.
func TestClustersAndProgramsOfTheReleasedVersionReplay(t *testing.T) {
	need.Compiler(t)
	for name, module := range map[string]string{
		"node": "testdata/cluster", "store": "../../examples/logstore", "ops": "testdata/ops",
	} {
		t.Run(name, func(t *testing.T) {
			path, err := filepath.Abs("../../testdata/released/dec3f642/failures/" + name + ".json")
			require.NoError(t, err)
			file, err := explore.ReadFile(path)
			require.NoError(t, err)
			enterModule(t, module)
			code, out := testCommandLine(t, "replay", path)
			require.Equal(t, exitcode.Failed, code, out)
			key := strings.Replace(file.Failure.Key, "node a ends", "exit at cmd/store/main.go:16", 1)
			require.Contains(t, out, "failed: "+key+",")
			require.Regexp(t, "replayed: (identical|same failure)", out)
		})
	}
}

// Release 0a92090c has searched the sample module of release dec3f642, and `windtunnel merge` has written the result to
// a folder. This version continues from that folder, as the next nightly search would.
func TestAGoTestFailureOfTheReleasedVersionStaysKnownInItsMergedFolder(t *testing.T) {
	need.Compiler(t)
	merged, err := filepath.Abs("../../testdata/released/0a92090c/merged")
	require.NoError(t, err)
	enterModule(t, "../../testdata/released/dec3f642/module")
	require.NoError(t, os.RemoveAll("testdata")) // its accepted.yaml lists both failures
	for _, folder := range []string{"merged", "shard"} {
		require.NoError(t, os.CopyFS(folder, os.DirFS(merged)))
	}
	for file, says := range map[string]string{
		"kept-test-go-24-eb37a734.json": "counted 1 calls, want 2",
		"kept-test-go-56-97ac7329.json": "the count went back",
	} {
		code, out := testCommandLine(t, "replay", filepath.Join("shard", file))
		require.Equal(t, exitcode.Failed, code, out)
		require.Contains(t, out, says)
	}
	code, out := testCommandLine(t, "test", ".", "--seed", "2", "--seeds", "1", "--for", "20m", "--shrink", "0",
		"--shard", "1/1", "--out", "shard")
	require.Equal(t, exitcode.Failed, code, out)
	code, out = testCommandLine(t, "merge", "shard", "--out", "merged")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "findings: 0 new, 2 known")
}
