//go:build unix

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

// workflow has the fields of a workflow that the tests check.
type workflow struct {
	Jobs map[string]struct {
		Steps []struct {
			Uses string            `yaml:"uses"`
			Run  string            `yaml:"run"`
			With map[string]string `yaml:"with"`
		} `yaml:"steps"`
	} `yaml:"jobs"`
}

// Workflows run only what can also be run locally: a Makefile target whose flags the command accepts, or an
// existing script.
func TestWorkflowsRunWhatMakeRuns(t *testing.T) {
	makefile, err := os.ReadFile("../../Makefile")
	require.NoError(t, err)
	paths, err := filepath.Glob("../../.github/workflows/*.yml")
	require.NoError(t, err)
	require.Len(t, paths, 2)
	makes := regexp.MustCompile(`^make ([a-z-]+) SIM_FLAGS="(.*)"$`)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		var w workflow
		require.NoError(t, yaml.Unmarshal(text, &w), path)
		campaigns := 0
		for _, step := range w.Jobs["sim"].Steps {
			require.NotEqual(t, step.Uses == "", step.Run == "", "%s: a step either uses or runs", path)
			if step.Run == "" {
				require.Regexp(t, `^actions/[a-z/-]+@v\d+$`, step.Uses)
				continue
			}
			if script := strings.Fields(step.Run)[0]; strings.HasPrefix(script, ".ci/") {
				require.FileExists(t, filepath.Join("../..", script))
				continue
			}
			parts := makes.FindStringSubmatch(step.Run)
			require.NotNil(t, parts, "%s: %s", path, step.Run)
			campaigns++
			checkFlags(t, recipe(t, string(makefile), parts[1]), parts[2])
		}
		require.Equal(t, 1, campaigns, path)
	}
}

// recipe returns the campaign that a Makefile target runs.
func recipe(t *testing.T, makefile, target string) string {
	t.Helper()
	line := regexp.MustCompile(`(?m)^` + target + `:.*\n\tgo run ./cmd/windtunnel (sim .*)$`)
	parts := line.FindStringSubmatch(makefile)
	require.NotNil(t, parts, "the Makefile has no campaign %s", target)
	return parts[1]
}

func checkFlags(t *testing.T, recipe, flags string) {
	t.Helper()
	commit := strings.Repeat("ab", 20)
	text := strings.NewReplacer(
		"$(SIM_FLAGS)", flags, "$(COMMIT)", commit, "$(SEEDS)", "20000", "$(NIGHT)", "5h",
	).Replace(recipe)
	require.NotContains(t, text, "$(")
	var cli commands
	parser, err := kong.New(&cli)
	require.NoError(t, err)
	_, err = parser.Parse(strings.Fields(text))
	require.NoError(t, err, text)
	require.True(t, cli.Sim.GitHub)
	require.Equal(t, "$GITHUB_STEP_SUMMARY", cli.Sim.Summary)
	require.True(t, cli.Sim.SeedOf == commit || cli.Sim.Out == "out", text)
}
