package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/gotest/cover"
)

func TestCoverageOfScenariosChangesNoRun(t *testing.T) {
	need.Full(t)
	profile := filepath.Join(t.TempDir(), "cover.out")
	search := func(scenario string, flags ...string) []string {
		c := command(t, append([]string{
			"sim", scenario, "--seed", "1", "--seeds", "4", "--parallel", "1", "--json", "--out", t.TempDir(),
		}, flags...)...)
		c.Dir = "." // in the clone
		out, err := c.Output()
		require.NoError(t, err, string(out))
		return slices.Collect(strings.Lines(string(out)))
	}
	neverRan := func(last string) (functions []string) {
		var line struct {
			Cover cover.Summary `json:"code_coverage"`
		}
		require.NoError(t, json.Unmarshal([]byte(last), &line))
		for _, place := range line.Cover.Functions {
			functions = append(functions, place.File+" "+place.Function)
		}
		return functions
	}
	const restore = "core/gate/internal/store/job.go Found.Restore"
	covered := search("cancel-during-an-adoption", "--coverprofile", profile)
	require.Equal(t, search("cancel-during-an-adoption"), covered[:4], "the runs have the same hashes")
	require.NotContains(t, neverRan(covered[4]), restore)
	require.Contains(t, neverRan(search("worker-dies", "--cover")[4]), restore, "this scenario has no ledger")

	page := filepath.Join(t.TempDir(), "cover.html")
	out, err := exec.Command("go", "tool", "cover", "-html", profile, "-o", page).CombinedOutput()
	require.NoError(t, err, string(out))
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	require.Contains(t, string(text), "core/gate/driver.go")

	elsewhere := command(t, "sim", "--cover")
	elsewhere.Dir = t.TempDir()
	out, _ = elsewhere.CombinedOutput()
	require.Equal(t, exitcode.NotStarted, elsewhere.ProcessState.ExitCode())
	require.Contains(t, string(out), "it needs the go command and a clone")
}
