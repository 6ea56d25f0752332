//go:build unix

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// edit is a change to the source of a test that has a bug, with the exit code and the output that `windtunnel verify`
// must give for it.
type edit struct {
	name     string
	replaced []string // pairs of an old and a new text
	code     int
	says     string // a regular expression
}

// verifyEdits applies each edit to the text buggy, writes the result to the file source, and verifies the failure file
// against it.
func (r repository) verifyEdits(file, source, buggy string, edits []edit) {
	r.t.Helper()
	for _, e := range edits {
		require.NoError(r.t, os.WriteFile(source, []byte(strings.NewReplacer(e.replaced...).Replace(buggy)), 0o600))
		code, out := r.run("verify", file, "--seed", "1", "--for", "1h", "--rarer", "4", "--out", r.t.TempDir(),
			fmt.Sprint("--no-race=", !strings.Contains(e.says, "race detector"))) // -race needs another build.
		require.Regexp(r.t, e.says, out, e.name)
		require.Equal(r.t, e.code, code, "%s: %s", e.name, out)
	}
}

// onlyFailure returns the path of the only failure file in a folder.
func onlyFailure(t *testing.T, folder string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, "*-*.json"))
	require.NoError(t, err)
	require.Len(t, files, 1)
	return files[0]
}

func TestVerifyJudgesEditsOfAGoTest(t *testing.T) {
	need.Nightly(t)
	const race, fix = "n.Store(n.Load() + 1)", "n.Add(1)"
	buggy := strings.Replace(countingTest, fix, race, 1)
	r := newRepository(t)
	r.commit("count", "go.mod", "module example.com/count\n\ngo 1.25\n", "a_test.go", buggy)
	found := t.TempDir()
	code, out := r.run("test", "--seed", "1", "--seeds", "100", "--for", "1h", "--shrink", "0", "--out", found)
	require.Equal(t, exitcode.Failed, code, out)
	file := onlyFailure(t, found)
	rarer := "if i == 0 && time.Now().Nanosecond()%3 == 0 { " + race + " } else { " + fix + " }"
	r.verifyEdits(file, "a_test.go", buggy, []edit{
		{"moved", []string{"\tvar n", "\n\n\tvar n"}, exitcode.Failed, `still fails\n.*\n  a_test.go:20: counted 1`},
		{
			"rarer", []string{"for range", "for i := range", race, rarer, `"sync"`, `"sync"; "time"`},
			exitcode.Failed, `still fails\n`,
		},
		{
			"another bug", []string{race, "if n.Add(1) == 1 && n.Load() == 2 { panic(0) }"},
			exitcode.Failed, `fails in another way\n`,
		},
		{"skipped", []string{"\tvar n", "\tt.Skip()\n\tvar n"}, exitcode.Incomplete, `cannot tell\n.*skips itself`},
		{
			"skips in place of failing", []string{"wg.Wait()", "wg.Wait()\nif n.Load() == 1 {\nt.Skip()\n}"},
			exitcode.Incomplete, `cannot tell\n.*skips TestCount in some runs`,
		},
		{"renamed", []string{"TestCount", "TestSum"}, exitcode.Incomplete, `cannot tell\n.*has no test TestCount`},
		{"returns early", []string{"wg.Wait()", "wg.Wait()\nreturn"}, exitcode.Incomplete, "no run reaches `t.Errorf"},
		{
			"no check", []string{"t.Errorf", "t.Logf"},
			exitcode.Incomplete, "replay passes, but it lacks the check `t.Errorf",
		},
		{"weakened", []string{"!= 2", "> 2"}, exitcode.Incomplete, "other conditions for the check `t.Errorf"},
		{"does not build", []string{race, "}"}, exitcode.NotStarted, `a_test.go:\d+`},
		{"fixed", []string{race, fix}, exitcode.OK, `fixed, with 99% confidence\n`},
	})

	reworded := strings.Replace(countingTest, "t.Errorf", "t.Fatalf", 1)
	require.NoError(t, os.WriteFile("a_test.go", []byte(reworded), 0o600))
	for line, want := range map[string]int{"a_test.go:18": exitcode.OK, "a_test.go:1": exitcode.Usage} {
		code, out = r.run("verify", file, "--seed", "1", "--for", "1h", "--rarer", "1", "--no-race", "--check", line)
		require.Equal(t, want, code, out)
	}
	require.NoError(t, os.WriteFile("a_test.go", []byte(countingTest), 0o600))

	// A failure file of an older release has no failure rate, so --before measures the rate at the commit with the bug.
	released, err := explore.ReadFile(file)
	require.NoError(t, err)
	released.Config = map[string]string{"machine model": "2"}
	file, err = released.Write(t.TempDir())
	require.NoError(t, err)
	code, out = r.run("verify", file, "--seed", "1", "--for", "1h", "--rarer", "2", "--before", "HEAD", "--json")
	require.Equal(t, exitcode.OK, code, out)
	var result struct {
		Verdict string
		Before  struct{ Failed int }
		Runs    int
		Needed  int `json:"runs_needed"`
	}
	require.NoError(t, json.Unmarshal([]byte(out[strings.LastIndex(out, `{"verdict"`):]), &result))
	require.Equal(t, "fixed", result.Verdict)
	require.Positive(t, result.Before.Failed)
	require.GreaterOrEqual(t, result.Runs, result.Needed)
	require.NotContains(t, r.git("worktree", "list"), "\n")
}

// For a rare failure, verify makes aimed runs: runs with delays at the source lines of that failure.
func TestVerifyAimsAtTheCodeOfARareFailure(t *testing.T) {
	need.Full(t)
	const race, fix = "n.Store(n.Load() + 1)", "n.Add(1)"
	buggy := strings.Replace(countingTest, fix, race, 1)
	r := newRepository(t)
	r.commit("count", "go.mod", "module example.com/count\n\ngo 1.25\n", "a_test.go", buggy)
	code, out := r.run("test", "--flaky", "TestCount", "--seed", "1", "--for", "1h", "--shrink", "10m")
	require.Equal(t, exitcode.Failed, code, out)
	found, err := explore.ReadFile(onlyFailure(t, "testdata/failures"))
	require.NoError(t, err)
	require.Greater(t, settings.Read(found.Config).Rate.Failed, 1, "the rate is measured over several failures")
	rare := found
	rare.Config = settings.Config{Rate: settings.Rate{Failed: 1, Runs: 50}}.AddTo(found.Config)
	file, err := rare.Write(t.TempDir())
	require.NoError(t, err)
	r.verifyEdits(file, "a_test.go", buggy, []edit{
		{"fixed", []string{race, fix}, exitcode.OK, `covers the \d{3} runs with delays at a_test.go:\d+-\d+\n`},
	})

	// Without its choices the replay passes, as after an edit that gives the goroutines other numbers.
	found.Choices = explore.Choices{}
	file, err = found.Write(t.TempDir())
	require.NoError(t, err)
	moved := strings.Replace(buggy, "\tvar n", "\t_ = 0\n\tvar n", 1)
	require.NoError(t, os.WriteFile("a_test.go", []byte(moved), 0o600))
	code, out = r.run("verify", file, "--seed", "1", "--for", "1h", "--out", t.TempDir(), "--json")
	require.Equal(t, exitcode.Failed, code, out)
	require.Regexp(t, `"verdict":"still fails".*"aimed":\{.*"runs":\d\d?\}`, out)
}

const operationsTest = `package count

import (
	"sync/atomic"
	"testing"

	"github.com/windtunnel/windtunnel/sim/ops"
)

type counter struct{ n atomic.Int64 }

func (c *counter) Next() int64 {
	n := c.n.Load() + 1; c.n.Store(n)
	return n
}

func TestCounter(t *testing.T) { ops.Check(t, func() *counter { return &counter{} }, (*counter).Next) }
`

// The failure file records one generated program, but its failure rate is measured over all programs that the test
// generates.
func TestVerifyJudgesEditsOfATypeByAllPrograms(t *testing.T) {
	need.Full(t)
	r := newSimulationRepository(t)
	r.commit("count", "a_test.go", operationsTest)
	found := t.TempDir()
	code, out := r.run("test", "--seed", "1", "--seeds", "10", "--for", "1h", "--shrink", "20s", "--out", found)
	require.Equal(t, exitcode.Failed, code, out)
	const race = "n := c.n.Load() + 1; c.n.Store(n)"
	r.verifyEdits(onlyFailure(t, found), "a_test.go", operationsTest, []edit{
		{"from the third call", []string{race, "n := c.n.Add(1); if n > 2 { c.n.Store(n) }"}, exitcode.Failed, `fails`},
		{"fixed", []string{race, "n := c.n.Add(1)"}, exitcode.OK, `fixed, with 99% confidence\n`},
	})
	code, out = r.run("test", "--run", "TestCounter/Next;Next", "--seeds", "2", "--for", "1h", "--out", found)
	require.Equal(t, exitcode.OK, code, out)
	require.Contains(t, out, "2 runs of 1 test", "a program in --run must not be taken for a missing subtest")
}

func TestVerifyJudgesEditsOfASimulation(t *testing.T) {
	need.Nightly(t)
	r := newSimulationRepository(t)
	r.commit("add a test", "size_test.go", simulatedTest)
	kept := filepath.Join("testdata", "failures")
	require.Error(t, exec.Command("go", "test", "-vet=off", "-sim.out="+kept).Run())
	file := onlyFailure(t, kept)
	const rarer = `== 3 && check.Draw(r, "odd", 0, 1, 2) == 2`
	r.verifyEdits(file, "size_test.go", simulatedTest, []edit{
		{"moved", []string{"func Test", "\nfunc Test"}, exitcode.Failed, `still fails\n  the replay`},
		{"rarer", []string{"== 11", rarer}, exitcode.Failed, `still fails\n`},
		{"skipped", []string{"\tsimtest", "\tt.Skip()\n\tsimtest"}, exitcode.Incomplete, `skips itself`},
		{"returns early", []string{"if isTooLarge", "return\nif isTooLarge"}, exitcode.Incomplete, "no run reaches"},
		{"fixed", []string{"== 11", "== 12"}, exitcode.OK, `fixed, with 99% confidence\n`},
	})
	require.FileExists(t, file)
}

func TestVerifyRefusesWrongFlags(t *testing.T) {
	r := newRepository(t)
	for flag, want := range map[string]string{
		"--confidence=0.99": "must be in percent", "--confidence=100": "must be in percent",
		"--rarer=NaN": "at least 1", "--for=0": "must be positive", "--seed=1": "no such file",
		"--parallel=-1": "must not be negative", "--parallel=1": "no such file", "--check=a.go": "must be FILE:LINE",
	} {
		code, out := r.run("verify", "missing.json", flag)
		require.Equal(t, exitcode.Usage, code, out)
		require.Contains(t, out, want)
	}
}
