package nodes

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/mutate"
)

// These are mutants for the cluster tests in internal/dev/e2e/deployed. The project's mutant runner cannot run them,
// because it changes only a test binary, and not the programs that the test builds. Each mutant runs under a plan, a
// scripted scenario with an expected result. It must be caught by a general rule that checks every run (which prints
// "broken: "), and not by that expected result.
func TestPlansCatchTheirMutants(t *testing.T) {
	paths, err := filepath.Glob(filepath.Join(deployedFolder, "testdata", "mutants", "*.txtar"))
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txtar"), func(t *testing.T) {
			text, err := os.ReadFile(path)
			require.NoError(t, err)
			mutant, err := mutate.Parse(text)
			require.NoError(t, err)
			mutated, err := mutant.Apply("../../../..", t.TempDir())
			require.NoError(t, err, "the mutant must apply at every level")
			need.Full(t)
			need.Compiler(t)
			t.Setenv("GOFLAGS", os.Getenv("GOFLAGS")+" -overlay="+mutated)
			run := buildTestRun(t, deployedFolder, mutant.Test.Name)
			run.Chooser = choice.NewSeeded(deployedSeed)
			result, err := run.Start(t.Context())
			require.NoError(t, err)
			require.False(t, result.Passed, "the mutant has survived")
			require.Contains(t, string(result.Output), "broken: ")
		})
	}
}
