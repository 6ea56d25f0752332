//go:build unix

package loadcmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// The script .ci/open-issues opens one GitHub issue for a failure, however often it finds that failure. It needs the
// failure's story, the report in the .txt file beside the failure file. A fake gh command records its calls.
func TestEveryFailureHasOneIssue(t *testing.T) {
	need.Program(t, "bash")
	bin, folder := t.TempDir(), filepath.Join(t.TempDir(), "out")
	calls := filepath.Join(bin, "calls")
	write := func(path, text string, mode os.FileMode) {
		t.Helper()
		require.NoError(t, os.WriteFile(path, []byte(text), mode))
	}
	write(filepath.Join(bin, "gh"),
		"#!/bin/sh\n{ echo \"$@\"; cat; } >>\"$CALLS\"\necho https://issue/1\n", 0o755)
	open := func() string {
		t.Helper()
		c := exec.Command("../../../../.ci/open-issues", folder)
		c.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "CALLS="+calls)
		out, err := c.CombinedOutput()
		require.NoError(t, err, string(out))
		said, err := os.ReadFile(calls)
		if !os.IsNotExist(err) {
			require.NoError(t, err)
		}
		return string(said)
	}
	require.Empty(t, open(), "there is no folder")

	failure := &explore.Failure{Key: "once", Invariant: true}
	choices := explore.Choices{"a 1": 2}
	file := explore.NewFile("everything", "random", 1, explore.Outcome{Failure: failure}, choices)
	path, err := file.Write(folder)
	require.NoError(t, err)
	write(filepath.Join(folder, "results.json"), "{}", 0o600)
	require.Empty(t, open(), "a failure without a .txt report must get no issue")

	write(strings.TrimSuffix(path, ".json")+".txt", "invariant \"once\" broken\nand `more`\n", 0o600)
	said := open()
	require.Contains(t, said,
		`issue create --title sim: everything-0000: invariant "once" broken --body-file -`)
	require.Contains(t, said, "and `more`\n")
	require.Contains(t, said, `"a": "1=2"`)
	require.Equal(t, said, open(), "a second issue was opened")
	require.FileExists(t, strings.TrimSuffix(path, ".json")+".issue")

	write(filepath.Join(folder, "blocked.txt"), "$(echo) blocks\n````\n@all", 0o600) // it has no failure file
	require.Equal(t, said+"issue create --title sim: blocked: $(echo) blocks --body-file -\n"+
		"`````text\n$(echo) blocks\n````\n@all\n`````\n", open())
}
