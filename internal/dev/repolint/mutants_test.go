package repolint

import (
	"go/ast"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/mutate"
)

// CI checks that each mutant is caught. This test only checks that each still applies, so that
// whoever changes the code that it patches notices at once.
func TestMutantsStillApply(t *testing.T) {
	mutants, err := mutate.Load("testdata/mutants")
	require.NoError(t, err)
	tests := map[string]bool{}
	for _, s := range moduleSources(t) {
		for _, decl := range s.syntax.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && s.test {
				tests[s.folder()+" "+f.Name.Name] = true
			}
		}
	}
	for _, m := range mutants {
		if _, err := m.Apply(".", t.TempDir()); err != nil {
			t.Errorf("%v: fit it (see go run ./sim/mutate/mutants -refresh), or remove it with its bug", err)
		}
		if m.Test.Name == "" {
			continue
		}
		name, _, _ := strings.Cut(m.Test.Name, "/")
		if test := path.Clean(m.Test.Package) + " " + name; !tests[test] {
			t.Errorf("mutant %s: there is no test %s to catch it", m.ID, test)
		}
	}
}

func TestMutantsOfDeployedTestsAndRaftstoreStillApply(t *testing.T) {
	const store = "examples/raftstore"
	for folder, root := range map[string]string{"internal/dev/e2e/deployed": ".", store: store} {
		mutants, err := mutate.Load(folder + "/testdata/mutants")
		require.NoError(t, err)
		require.NotEmpty(t, mutants)
		for _, m := range mutants {
			_, err := m.Apply(root, t.TempDir())
			require.NoError(t, err)
		}
	}
}

// CI compares how soon a scenario's mutant is found with the mutant's row in the score table. Without a row, it would
// not notice a regression.
func TestTheScoreTableHasARowForEachMutantOfAScenario(t *testing.T) {
	mutants, err := mutate.Load("testdata/mutants")
	require.NoError(t, err)
	page, err := os.ReadFile("testdata/mutants/SCORE.md")
	require.NoError(t, err)
	record, err := mutate.ReadRecord(strings.NewReader(string(page)))
	require.NoError(t, err)
	mutants = slices.DeleteFunc(mutants, func(m mutate.Mutant) bool { return m.Scenario == "" })
	require.Empty(t, record.Stale(mutants), "run make score")
	for _, m := range mutants {
		row := regexp.QuoteMeta("| "+m.ID+" |") + ".*" + regexp.QuoteMeta("| "+m.Invariant+" ("+m.Scenario+") |")
		require.True(t, regexp.MustCompile(row).Match(page), "the row of %s names another check: run make score", m.ID)
	}
}
