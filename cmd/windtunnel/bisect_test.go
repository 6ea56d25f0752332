//go:build unix

package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/recheck/bisect"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// repository is a git repository in the working directory.
type repository struct{ t *testing.T }

func newRepository(t *testing.T) repository {
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull) // for the git commands of windtunnel itself
	t.Chdir(t.TempDir())
	r := repository{t}
	r.git("init", "--quiet")
	return r
}

func (r repository) git(args ...string) string {
	r.t.Helper()
	return need.Git(r.t, ".", args...)
}

// commit writes files, given as pairs of a name and a text, and commits them.
func (r repository) commit(subject string, files ...string) {
	r.t.Helper()
	for i := 0; i < len(files); i += 2 {
		require.NoError(r.t, os.MkdirAll(filepath.Dir(files[i]), 0o700))
		require.NoError(r.t, os.WriteFile(files[i], []byte(files[i+1]), 0o600))
	}
	r.git("add", "--all")
	r.git("commit", "--quiet", "--allow-empty", "--message", subject)
}

// run runs the command in the working directory.
func (r repository) run(args ...string) (code int, out string) {
	r.t.Helper()
	var b bytes.Buffer
	c := command(r.t, args...)
	c.Dir, c.Stdout, c.Stderr = "", &b, &b
	_ = c.Run()
	return c.ProcessState.ExitCode(), b.String()
}

// Each commit has a script that stands in for a search. It takes the number of the search as $2, and exits with the
// search's exit code. A history has one character for each commit, which selects the script: '-' passes, 'X' has the
// failure, and '?' cannot be tested.
func TestABisectionSaysHowSureItIs(t *testing.T) {
	const other = `echo '{"Failures": [{"key": "a.go:1"}]}' > "$1/caveats.json"; `
	scripts := map[rune]string{
		'-': "exit 0", 'X': `echo {} > "$1/caveats.json"; exit 1`, '?': "exit 125",
		'l': `[ "$2" != 3 ]`,                         // git bisect misses it, and one of the later searches finds it
		'r': `[ "$2" != 0 ]`,                         // only the replay fails
		'u': `[ "$2" != 3 ] || exit 125`,             // one of the later searches has no verdict
		'o': other + "exit 0", 'O': other + "exit 1", // like '-' and 'X', but with another failure, too
	}
	for history, want := range map[string]string{
		"---XX": "first bad commit: \\w+ 3\nsure: 5 of 5 new searches fail there, and 0 of 5 before it; .* 0.4%\n",
		"-lX":   "first bad commit: \\w+ 1\nnot sure: 0 of 5 ",
		"-r":    "not sure: 0 of 5 .* 100.0%; use more --seeds",
		"uX":    "not sure: 5 of 5 .* 1 more before it had no verdict",
		"-?X":   "one of these introduced the failure:\n  \\w+ 2\n  \\w+ 1\n$",
		"-oX":   "first bad commit: \\w+ 2\nnot sure: before it, it fails in another way \\(a.go:1\\)",
		"ooO":   "first bad commit: \\w+ 2\nsure: ",
		"XX":    "HEAD~1 has the failure, too",
		"lX":    "0 has the failure, and is not newer than HEAD~1",
		"--":    "HEAD does not have the failure",
	} {
		r := newRepository(t)
		for i, kind := range history {
			r.commit(fmt.Sprint(i), "step", scripts[kind])
		}
		result, err := bisect.Bisection{
			Good: fmt.Sprint("HEAD~", len(history)-1), Bad: "HEAD",
			Step: []string{"sh", "step"}, Progress: io.Discard,
		}.Run(t.Context())
		if err != nil {
			require.ErrorContains(t, err, want, history)
		} else {
			require.Regexp(t, want, result.String(), history)
		}
		require.NotContains(t, r.git("worktree", "list"), "\n")
	}
}

func TestABisectionWarnsIfTheBadCommitEditsATest(t *testing.T) {
	for file, named := range map[string]bool{"a.go": false, "a_test.go": true} {
		r := newRepository(t)
		r.commit("good", "step", "exit 0")
		r.commit("bad", "step", "exit 1", file, "package a")
		b := bisect.Bisection{Good: "HEAD~1", Bad: "HEAD", Step: []string{"sh", "step"}, Progress: io.Discard}
		result, err := b.Run(t.Context())
		require.NoError(t, err)
		require.Equal(t, named, strings.Contains(result.String(), "not checked: "), file)
	}
}

// Edits move the lines of the bug and change its schedule.
func TestBisectNamesTheCommitThatBrokeAGoTest(t *testing.T) {
	need.Compiler(t)
	read := func(name string) string {
		text, err := os.ReadFile("testdata/shards/" + name)
		require.NoError(t, err)
		return string(text)
	}
	buggy, module, tests := read("box.go"), read("go.mod"), read("box_test.go")
	correct := strings.Replace(buggy, "\tif first {", "\tif len(b.items) == 0 {\n\t\treturn\n\t}\n\tif first {", 1)
	r := newRepository(t)
	r.commit("add a box", "box/go.mod", module, "box/box.go", correct, "box/box_test.go", tests)
	r.commit("explain it", "README", "a box")
	r.commit("look only once", "box/box.go", buggy)
	r.commit("rename", "box/box.go", strings.Replace(buggy, "size", "length", 1))
	r.commit("add a step", "box/box.go", strings.Replace(buggy, "\tif b.size()", "\tb.size()\n\tif b.size()", 1))
	t.Chdir("box")
	code, out := r.run("test", "--run", "^TestTake$", "--seed", "1", "--seeds", "40", "--shrink", "0", "--out", "found")
	require.Equal(t, exitcode.Failed, code, out)
	files, err := filepath.Glob("found/*.json")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile("box.go", []byte("work in progress"), 0o600))
	status := r.git("status", "--short", "--branch")

	code, out = r.run("bisect", files[0], "HEAD~4", "HEAD", "--seeds", "30", "--for", "10m")
	require.Equal(t, exitcode.OK, code, out)
	require.Regexp(t, `first bad commit: \w+ look only once\nsure: `, out)
	require.Equal(t, status, r.git("status", "--short", "--branch"))

	code, out = r.run("bisect", files[0], "HEAD", "HEAD~4")
	require.Equal(t, exitcode.Usage, code, out)
	require.Contains(t, out, "HEAD must be an ancestor of HEAD~4")
}

const countingTest = `package count

import (
	"sync"
	"sync/atomic"
	"testing"
)

func TestCount(t *testing.T) {
	defer func() { t.Log("stopped") }()
	var n atomic.Int32
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() { n.Add(1) })
	}
	wg.Wait()
	if n.Load() != 2 {
		t.Errorf("counted %d", n.Load())
	}
}
`

// The failure file has the form of a released version, which used the position of the last logged line as the key.
func TestBisectNamesTheCommitThatBrokeAGoTestDespiteARename(t *testing.T) {
	need.Full(t)
	buggy := strings.Replace(countingTest, "n.Add(1)", "n.Store(n.Load() + 1)", 1)
	r := newRepository(t)
	r.commit("add a test", "go.mod", "module example.com/count\n\ngo 1.25\n", "a_test.go", countingTest)
	r.commit("load and store", "a_test.go", buggy)
	r.git("mv", "a_test.go", "b_test.go")
	r.commit("rename the file")
	released, err := explore.File{
		Format: explore.FileFormat, Scenario: "example.com/count.TestCount", TraceHash: "0123456789abcdef",
		Failure:  explore.FileFailure{Key: "b_test.go:10", Message: "stopped", At: "0s"},
		Strategy: "random", Go: "go1.26", Arch: "linux/amd64", Seed: 1, Steps: 100,
		Config: map[string]string{"machine model": "2"}, Choices: explore.Choices{},
	}.Write(t.TempDir())
	require.NoError(t, err)
	code, out := r.run("bisect", released, "HEAD~2", "HEAD", "--seeds", "40", "--for", "10m")
	require.Equal(t, exitcode.OK, code, out)
	require.Regexp(t, `first bad commit: \w+ load and store\nsure: `, out)

	r.commit("skip it", "b_test.go", strings.Replace(buggy, "\tdefer", "\tt.Skip()\n\tdefer", 1))
	code, out = r.run("bisect", released, "HEAD~3", "HEAD")
	require.Equal(t, exitcode.NotStarted, code, out)
	require.Contains(t, out, "skip it: skipped: example.com/count.TestCount skips itself")
}

func TestBisectRunsNoSetupCommandOfAFile(t *testing.T) {
	file, err := explore.File{
		Format: explore.FileFormat, Scenario: "example.com/a.TestA", TraceHash: "0123456789abcdef",
		Failure:  explore.FileFailure{Key: "a_test.go:1", At: "0s"},
		Strategy: "random", Go: "go1.26", Arch: "linux/amd64",
		Config: map[string]string{"with": `{"servers": ["redis"], "setup": "true"}`}, Choices: explore.Choices{},
	}.Write(t.TempDir())
	require.NoError(t, err)
	code, out := newRepository(t).run("bisect", file, "HEAD~1", "HEAD")
	require.Equal(t, exitcode.Usage, code, out)
	require.Contains(t, out, "add --with=redis --setup=true")
}

const simulatedTest = `package size

import (
	"testing"

	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

func TestSize(t *testing.T) {
	simtest.Check(t, func(r *check.Run) {
		size := check.Draw(r, "size", 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11)
		if isTooLarge(r, size) {
			r.Fatalf("an earlier bug")
		}
		if isWrong(size) {
			r.Fatalf("size %d is wrong", size)
		}
	})
}

func isTooLarge(r *check.Run, size int) bool { return size == 11 }

func isWrong(size int) bool { return size == -7 }
`

// newSimulationRepository returns a repository with a module that uses this checkout.
func newSimulationRepository(t *testing.T) repository {
	t.Helper()
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	module, err := os.ReadFile("../../go.mod")
	require.NoError(t, err)
	sums, err := os.ReadFile("../../go.sum")
	require.NoError(t, err)
	const framework = "github.com/windtunnel/windtunnel"
	own := strings.Replace(string(module), framework, "example.com/size", 1) +
		fmt.Sprintf("require %s v0.0.0\nreplace %[1]s => %q\n", framework, root)
	r := newRepository(t)
	r.commit("add a module", "go.mod", own, "go.sum", string(sums))
	return r
}

// The commits before the bug have another failure in the same function, and one commit does not compile.
func TestBisectNamesTheCommitThatBrokeASimulation(t *testing.T) {
	need.Full(t)
	buggy := strings.Replace(simulatedTest, "-7", "7", 1)
	r := newSimulationRepository(t)
	r.commit("add a test", "size_test.go", simulatedTest)
	r.commit("explain it", "README", "sizes")
	r.commit("break it", "size_test.go", buggy)
	r.commit("break the build", "size_test.go", buggy+"}")
	r.commit("move the lines", "size_test.go", "\n"+strings.Replace(buggy, "== 11", "== 12", 1))
	found := t.TempDir()
	require.Error(t, exec.Command("go", "test", "-vet=off", "-sim.out="+found).Run())
	files, err := filepath.Glob(filepath.Join(found, "*.json"))
	require.NoError(t, err)

	code, out := r.run("bisect", files[0], "HEAD~4", "HEAD", "--seeds", "12")
	require.Regexp(t, `first bad commit: \w+ break it\n`, out)
	require.Equal(t, exitcode.OK, code, out)

	code, out = r.run("bisect", files[0], "HEAD~4", "HEAD~1")
	require.Equal(t, exitcode.NotStarted, code, out)
	require.Regexp(t, `(?s)break the build: skipped: .*size_test.go:.*HEAD~1 cannot be tested`, out)
}

func TestBisectLeavesOutTheRunsOfAnAcceptedFailure(t *testing.T) {
	need.Full(t) // CI has the same test for verify.
	need.Compiler(t)
	text, err := os.ReadFile("testdata/habits/orders/orders_test.go")
	require.NoError(t, err)
	const test = "orders/orders_test.go"
	oneBug := strings.Replace(string(text), "money.Store(money.Load() + 1)", "money.Add(1)", 1)
	r := newRepository(t)
	r.commit("count views", "go.mod", "module example.com/habits\n\ngo 1.25\n", test, oneBug)
	r.commit("lose money", test, string(text))
	expectExit(t, exitcode.Failed, "test ./orders --shrink=0 --out=out"+fixedSeedFlags)
	files := failuresOfOrders(t)
	expectExit(t, exitcode.OK, "accept --reason=later "+files["views"])

	code, out := r.run("bisect", files["money"], "HEAD~1", "HEAD", "--seeds=100", "--for=10m")
	require.Equal(t, exitcode.OK, code, out)
	require.Regexp(t, `first bad commit: \w+ lose money\nsure: `, out)
	require.Contains(t, out, "had an accepted failure")
	require.NotContains(t, out, "another way")
}
