package demo

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// A fault here is one of the nine known bugs, F1 to F9, that the demo can reintroduce.
func TestSelectIgnoresCaseAndListsTheFaults(t *testing.T) {
	faults, err := Select("f5")
	require.NoError(t, err)
	require.Equal(t, Faults()[4:5], faults)
	faults, err = Select("ALL")
	require.NoError(t, err)
	require.Len(t, faults, 9)
	for _, name := range []string{"", "F0", "F10", "F4-level-before-the-lock"} {
		_, err = Select(name)
		require.ErrorContains(t, err, "F9  a result arrived", name)
	}
}

func TestOpenSaysWhatIsMissing(t *testing.T) {
	clone, err := Open(".")
	require.NoError(t, err)
	require.Equal(t, filepath.Join("..", "..", "..", "out"), clone.relative(filepath.Join(clone.root, "out")))

	other := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(other, "go.mod"), []byte("module other\n"), 0o600))
	_, err = Open(other)
	require.ErrorContains(t, err, "git clone")

	t.Setenv("PATH", other)
	_, err = Open(".")
	require.ErrorContains(t, err, "needs the go command")
}

func TestChangesHaveContextAndLineNumbersButNoImports(t *testing.T) {
	lines := func(text string) []string { return strings.Split(text, "|") }
	before, after := lines(`import (|"a"|)|a|b  int|c|d|e|f|g`), lines(`import (|"a"|"z"|)|a|b int|C|d|e|f|g|h`)
	got := hunks("f.go", diff(before, after))
	require.Equal(t, []change{
		{"f.go", 5, []diffLine{{' ', "b int"}, {'-', "c"}, {'+', "C"}, {' ', "d"}}},
		{"f.go", 10, []diffLine{{' ', "g"}, {'+', "h"}}},
	}, got)
}

func TestEachFaultShowsItsChangesIn80Columns(t *testing.T) {
	clone, err := Open(".")
	require.NoError(t, err)
	for _, f := range Faults() {
		var out strings.Builder
		s := demoRun{Clone: clone, screen: &Screen{Out: &out}}
		m, err := s.mutant(f)
		require.NoError(t, err)
		_, err = s.reintroduce(f, m, files{folder: t.TempDir()})
		require.NoError(t, err)
		require.Contains(t, out.String(), "\n   + ", f.Name)
		// An analogue is a mutant that only imitates the effect of the original bug.
		require.Equal(t, f.Analogue, strings.Contains(out.String(), "analogue"), f.Name)
		for line := range strings.SplitSeq(out.String(), "\n") {
			require.LessOrEqual(t, utf8.RuneCountInString(line), columns, line)
		}
	}
}

func TestOnlyATerminalGetsEscapeSequences(t *testing.T) {
	for terminal, want := range map[bool]string{
		true:  "\x1b[1mF4\x1b[0m\n\r\x1b[K   \x1b[2m3 runs\x1b[0m\r\x1b[K   done\n",
		false: "F4\n   done\n",
	} {
		var out strings.Builder
		s := Screen{Out: &out, Terminal: terminal, Color: terminal}
		s.title("F4")
		s.lastPrinted = s.lastPrinted.AddDate(1, 0, 0) // however slow the machine is, no line of progress is due
		s.progress("3 runs")
		s.text("done")
		require.Equal(t, want, out.String())
	}
}

// The demo builds programs in a temporary folder, which it must remove.
func TestAnInterruptedDemoLeavesNoPrograms(t *testing.T) {
	clone, err := Open(".")
	require.NoError(t, err)
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	t.Setenv("TMP", temporary) // for Windows
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, clone.Show(ctx, &Screen{Out: io.Discard}, Faults()), context.Canceled)
	left, err := os.ReadDir(temporary)
	require.NoError(t, err)
	require.Empty(t, left)
}

// `windtunnel demo all` shows that the steps succeed. This test shows that each of them can fail.
func TestStepsWithTheWrongResultFail(t *testing.T) {
	need.Nightly(t)
	clone, err := Open(".")
	require.NoError(t, err)
	ctx, folder := t.Context(), t.TempDir()
	s := demoRun{Clone: clone, screen: &Screen{Out: io.Discard}, scratch: folder}
	out := files{folder, filepath.Join(folder, "failure.json"), filepath.Join(folder, "failure.html")}
	players, err := s.buildShared(ctx, Faults(), folder)
	require.NoError(t, err)
	fault := Faults()[7]
	mutated := players[fault.Mutants[0].ID]
	require.NoError(t, s.search(ctx, mutated, fault, out, ""))

	require.ErrorIs(t, s.replay(ctx, player{path: mutated.path}, out), ErrUnexpected, "without the mutant")
	s.unmutated = mutated
	require.ErrorIs(t, s.runControl(ctx, Faults()[0], out), ErrUnexpected, "real code that has the bug")
	fault.Mutants[0].Invariant = "liveness"
	require.ErrorIs(t, s.search(ctx, mutated, fault, out, ""), ErrUnexpected, "another invariant")
}
