package search

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
)

// isRemoved reports whether the test of a failure file has been deleted. A test that was not selected, or whose package
// does not build, may still exist.
func TestATestCountsAsDeletedOnlyIfThatIsCertain(t *testing.T) {
	module := t.TempDir()
	for _, file := range []string{"root_test.go", "unselected/a_test.go", "untested/a.go"} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(module, file)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(module, file), nil, 0o600))
	}
	s := New(t.Context(), Config{})
	s.build.Packages = []gotest.Package{
		{Path: "example.com/m/broken", Module: module, ModulePath: "example.com/m", Problem: "it does not build"},
	}
	for scenario, want := range map[string]bool{
		"example.com/m/deleted.TestX": true, "example.com/m/untested.TestX": true,
		"example.com/m.TestX": false, "example.com/m/unselected.TestX": false, "example.com/m/broken.TestX": false,
		"example.com/more.TestX": false, "stale-level": false,
	} {
		require.Equal(t, want, s.build.isRemoved(scenario), scenario)
	}
}

func TestTheSuggestedVerifyCommandOmitsUnsupportedFlags(t *testing.T) {
	config := Config{Tags: "db", Race: true, With: run.With{Servers: []string{"postgres"}, Setup: "make db"}}
	require.Equal(t, "windtunnel verify a.json --tags=db --with=postgres --setup='make db'",
		config.VerifyCommand("a.json"))
}
