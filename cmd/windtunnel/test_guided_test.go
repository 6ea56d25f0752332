package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/gotest/planner"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// inGuidedModule changes to a copy of the module testdata/guided. Its bugs need a guided search, which derives runs
// from earlier runs that saw something new; purely random runs seldom find them.
func inGuidedModule(t *testing.T) {
	t.Helper()
	need.Compiler(t)
	enterModule(t, "testdata/guided")
}

// searchGuided searches tests of the module of inGuidedModule, and returns the output and the failures by the names of
// their files.
func searchGuided(t *testing.T, pattern string, flags ...string) (out string, failures map[string]explore.File) {
	t.Helper()
	require.NoError(t, os.RemoveAll("testdata/failures"))
	args := []string{"test", ".", "--run", pattern, "--seed", "1", "--seeds", "40", "--for", "20m", "--shrink", "0"}
	code, out := testCommandLine(t, append(args, flags...)...)
	paths, err := filepath.Glob("testdata/failures/*.json")
	require.NoError(t, err)
	require.Equal(t, min(len(paths), exitcode.Failed), code, out)
	failures = map[string]explore.File{}
	for _, path := range paths {
		failures[path], err = explore.ReadFile(path)
		require.NoError(t, err)
	}
	return out, failures
}

// A search makes the same runs with another --parallel and with coverage. The failure files show this, because they
// contain the hashes of their traces.
func TestGuidedSearchFindsHardBugsAndRepeats(t *testing.T) {
	need.Nightly(t)
	inGuidedModule(t)
	out, failures := searchGuided(t, "Bug|Fixed|Sleeps", "--parallel", "1", "--until-quiet", "1000")
	require.Len(t, failures, 3, out)
	require.Contains(t, out, "8 of 8 tests repeat exactly")
	for _, text := range []string{"the balance is 30", "released 2 times", "the letter was sent twice"} {
		require.Contains(t, out, text)
	}
	require.Regexp(t, `: its process is killed, just (after|before) .*GET /send/\*`, out)
	require.Regexp(t, `\nnew call sites, .*: \d+ in run 1, \d+ from run 2, .*; the last in run \d+\n`, out)

	_, again := searchGuided(t, "Bug", "--parallel", "5", "--cover")
	require.Len(t, again, 3)
	for path, file := range failures {
		require.Equal(t, file.Choices, again[path].Choices, path)
		require.Equal(t, file.TraceHash, again[path].TraceHash, path)
	}
	code, out := testCommandLine(t, "test", ".", "--run", "Bug", "--seed", "2", "--seeds", "1", "--for", "20m")
	require.Equal(t, exitcode.Failed, code, out)
	require.Equal(t, 3, strings.Count(out, "in the replay of its file"), out)
}

func TestGuidedSearchStartsFromTheCorpusOfAMerge(t *testing.T) {
	need.Nightly(t)
	inGuidedModule(t)
	const test = "example.com/guided.TestReleaseBug"
	search := []string{"test", ".", "--run", "ReleaseBug", "--for", "20m", "--shrink", "0"}
	code, out := testCommandLine(t, append(search, "--seed", "1", "--seeds", "40", "--out", "first", "--cover")...)
	require.Equal(t, exitcode.Failed, code, out)
	code, out = testCommandLine(t, "merge", "first", "--out", "merged")
	require.Equal(t, exitcode.Failed, code, out)
	require.FileExists(t, "merged/cover-merged.out")

	corpus, err := planner.ReadFolder("merged")
	require.NoError(t, err)
	// Keep the entries that have at least two delays, and whose seeds draw no random delays or faults (Quiet).
	corpus[test] = slices.DeleteFunc(corpus[test], func(e planner.Entry) bool { return !e.Quiet || len(e.Delays) < 2 })
	require.NoError(t, os.Mkdir("second", 0o700))
	require.NoError(t, corpus.WriteFolder("second"))
	code, out = testCommandLine(t, append(search, "--seed", "2", "--seeds", "8", "--out", "second")...)
	require.Equal(t, exitcode.Failed, code, "without a corpus, none of the first runs is a mutation: %s", out)
	require.Contains(t, out, "released 2 times")
}

func TestGuidedSearchWithLongDelaysFindsASleep(t *testing.T) {
	inGuidedModule(t)
	out, _ := searchGuided(t, "Sleeps", "--long-delays", "--until-quiet", "15")
	require.Contains(t, out, "TestSleeps: depends on timing")
	require.Regexp(t, `\n[123]\d runs of 1 test`, out, "--until-quiet ends the search before it has used all --seeds")
}

// Code coverage must include the code of nodes, although nodes never exit normally: they lose their power, or are
// killed when the test ends.
func TestGuidedSearchCoversTheRecoveryOfNodes(t *testing.T) {
	need.Nightly(t)
	inGuidedModule(t)
	const recovery = "\n  Journal.recoverTail at journal/journal.go:"
	out, _ := searchGuided(t, "ReplicasWithoutFaults", "--cover", "--seeds", "3")
	require.Regexp(t, `(?s)\ncode coverage: \d+\.\d% of \d+ statements\nerror paths that never ran:.*`+
		`\n  Journal.Append at journal/journal.go:\d+\nfunctions that never ran:.*`+recovery, out)

	out, _ = searchGuided(t, "ReplicasLosePower", "--coverprofile", "search.out", "--seeds", "12")
	require.NotContains(t, out, recovery)
	goTool := func(args ...string) {
		printed, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput()
		require.NoError(t, err, "%s", printed)
	}
	read := func(name string) string {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		return string(text)
	}
	goTool("tool", "cover", "-html=search.out", "-o", "search.html")
	require.Regexp(t, `recoverTail\(text \[\]byte\) error [{\s]*<span class="cov8"`, read("search.html"))

	goTool("test", "-vet=off", "-run=^$", "-coverprofile=plain.out", "./...")
	blocks := regexp.MustCompile(`(?m)^\S+ \d+ `)
	require.ElementsMatch(t, blocks.FindAllString(read("plain.out"), -1), blocks.FindAllString(read("search.out"), -1))
}

func TestInvalidFlagsOfTheGuidedSearchAreRejected(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, flags := range [][]string{
		{"--until-quiet=-1"}, {"--cover", "--replay", "f.json"}, {"-coverprofile", "missing/cover.out"},
	} {
		code, _, problems := windtunnel(t, append([]string{"test"}, flags...)...)
		require.Equal(t, exitcode.Usage, code)
		require.Contains(t, problems, strings.Split(flags[0], "=")[0])
	}
}
