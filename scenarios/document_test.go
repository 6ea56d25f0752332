package scenarios_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/sim/mutate"
)

const document = "../SCENARIOS.md"

func TestScenariosDocumentIsFresh(t *testing.T) {
	mutants, err := mutate.Load(filepath.Join("..", "testdata", "mutants"))
	require.NoError(t, err)
	listed := 0 // names of mutants
	want := scenarios.Document(scenarios.All(), func(id string) (names []string) {
		for _, m := range mutants {
			if m.Scenario == id {
				names, listed = append(names, m.ID), listed+1
			}
		}
		return names
	}) + nineFaults()
	if need.Write() {
		require.NoError(t, os.WriteFile(document, []byte(want), 0o644))
		return
	}
	const checks = 1200 // words that explain the checks
	const example = 260 // words of the first scenario and its failure
	const nine = 320    // words of the last section, on the known bugs F1 to F9; see nineFaults
	assert.LessOrEqual(t, len(strings.Fields(want)), example+checks+nine+listed+33*len(scenarios.All()),
		"words; a scenario may take 33, and one for each mutant")
	have, err := os.ReadFile(document)
	require.NoError(t, err)
	was, is := strings.Split(string(have), "\n"), strings.Split(want, "\n")
	for i := range min(len(was), len(is)) {
		require.Equal(t, is[i], was[i], "SCENARIOS.md is stale from line %d on: run make generate", i+1)
	}
	require.Len(t, was, len(is), "SCENARIOS.md is stale: run make generate")
}

func TestScenariosDocumentNamesEverything(t *testing.T) {
	all := scenarios.All()
	text := scenarios.Document(all, nil)
	unwrapped := strings.Join(strings.Fields(text), " ")
	for _, s := range all {
		assert.Contains(t, text, "### "+s.ID+"\n")
		assert.Contains(t, unwrapped, s.Line[1:], s.ID)
	}
	for line := range strings.Lines(text) {
		assert.LessOrEqual(t, len(line), 180, line)
	}
}
