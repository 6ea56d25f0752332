//go:build unix

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

// workflow has the fields of a GitHub Actions workflow that the tests check.
type workflow struct {
	Jobs map[string]struct {
		Strategy struct {
			Matrix struct {
				Include []struct{ Shard, Flags string } `yaml:"include"`
			} `yaml:"matrix"`
		} `yaml:"strategy"`
		Steps []struct {
			Uses string            `yaml:"uses"`
			Run  string            `yaml:"run"`
			With map[string]string `yaml:"with"`
		} `yaml:"steps"`
	} `yaml:"jobs"`
}

// startFromMerge is the step that lets a shard of a search start from the output of the last `windtunnel merge`.
const startFromMerge = "if [ -d merged ]; then mv merged out; fi"

// ownWorkflow reads a workflow of this repository.
func ownWorkflow(t *testing.T, name string) (w workflow) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../.github/workflows", name))
	require.NoError(t, err)
	require.NoError(t, yaml.Unmarshal(text, &w), name)
	require.NotEmpty(t, w.Jobs, name)
	return w
}

// The documentation says that CI runs all checks of .ci/run.
func TestAWorkflowRunsAllOfCI(t *testing.T) {
	steps := ownWorkflow(t, "checks.yml").Jobs["run"].Steps
	require.NotEmpty(t, steps)
	require.Equal(t, ".ci/run", steps[len(steps)-1].Run)
}

// The workflows that search run only what can also be run locally: a Makefile target whose flags the command accepts,
// or an existing script.
func TestWorkflowsRunWhatMakeRuns(t *testing.T) {
	makefile, err := os.ReadFile("../../Makefile")
	require.NoError(t, err)
	makes := regexp.MustCompile(`^make ([a-z-]+) SIM_FLAGS="(.*)"$`)
	for _, path := range []string{"commit.yml", "nightly.yml"} {
		for name, job := range ownWorkflow(t, path).Jobs {
			targets := 0
			for _, step := range job.Steps {
				require.NotEqual(t, step.Uses == "", step.Run == "", "%s: a step either uses or runs", path)
				switch {
				case step.Run == "":
					require.Regexp(t, `^actions/[a-z/-]+@v\d+$`, step.Uses)
				case step.Run == startFromMerge:
				case strings.HasPrefix(step.Run, ".ci/"):
					require.FileExists(t, filepath.Join("../..", strings.Fields(step.Run)[0]))
				default:
					parts := makes.FindStringSubmatch(step.Run)
					require.NotNil(t, parts, "%s: %s", path, step.Run)
					targets++
					checkFlags(t, name, recipe(t, string(makefile), parts[1]), parts[2])
				}
			}
			require.Equal(t, 1, targets, "%s: %s", path, name)
		}
	}
}

// Shards with different flags belong to different searches, and a merge fails unless each search is complete.
func TestEachSearchOfTheNightHasAllItsShards(t *testing.T) {
	searches := map[string][]string{} // the shards, by their flags
	for _, machine := range ownWorkflow(t, "nightly.yml").Jobs["shard"].Strategy.Matrix.Include {
		searches[machine.Flags] = append(searches[machine.Flags], machine.Shard)
	}
	require.Contains(t, searches, "--race")
	for flags, shards := range searches {
		for i, shard := range shards {
			require.Equal(t, fmt.Sprintf("%d/%d", i+1, len(shards)), shard, "the search with the flags %q", flags)
		}
	}
}

// recipe returns the command that a Makefile target runs.
func recipe(t *testing.T, makefile, target string) string {
	t.Helper()
	line := regexp.MustCompile(`(?m)^` + target + `:.*\n\tgo run ./cmd/windtunnel ((?:sim|test|merge) .*)$`)
	parts := line.FindStringSubmatch(makefile)
	require.NotNil(t, parts, "the Makefile has no search or merge %s", target)
	return parts[1]
}

// checkFlags checks that windtunnel accepts the command of a Makefile recipe with the flags of a workflow's job, and
// that the flags have the values which that job needs.
func checkFlags(t *testing.T, job, recipe, flags string) {
	t.Helper()
	commit := strings.Repeat("ab", 20)
	flags = strings.NewReplacer("$SHARD", "2/4", "$GITHUB_RUN_ID", "7", "$FLAGS", "--race").Replace(flags)
	// NIGHT is the duration of the nightly search.
	text := strings.NewReplacer(
		"$(SIM_FLAGS)", flags, "$(COMMIT)", commit, "$(SEEDS)", "20000", "$(NIGHT)", "5h",
	).Replace(recipe)
	require.NotContains(t, text, "$(")
	var cli commands
	parser, err := kong.New(&cli)
	require.NoError(t, err)
	_, err = parser.Parse(strings.Fields(text))
	require.NoError(t, err, text)
	switch job {
	case "shard":
		require.Equal(t, []any{"out", "2/4", uint64(7)}, []any{cli.Test.Out, cli.Test.Shard.String(), cli.Test.Seed})
	case "merge":
		require.True(t, cli.Merge.GitHub)
		require.Equal(t, []string{"shards/*", "shards/shard-race"}, cli.Merge.Folders)
		require.Equal(t, []string{"merged", "$GITHUB_STEP_SUMMARY"}, []string{cli.Merge.Out, cli.Merge.Summary})
	default:
		require.True(t, cli.Sim.GitHub)
		require.Equal(t, []string{commit, "$GITHUB_STEP_SUMMARY"}, []string{cli.Sim.SeedOf, cli.Sim.Summary})
	}
}
