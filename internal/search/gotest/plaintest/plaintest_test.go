package plaintest_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/gotest/plaintest"
)

// findings are the failures that ops.Check finds in the types in testdata. program is the failing set of calls, in the
// syntax of program.Parse. prints is a regular expression for the output of the plain test, which reproduces the
// failure without windtunnel.
var findings = []struct {
	test, program, kind, prints string
}{
	{"TestCloser", "Close;Close", "a call panics", "panic: close of closed channel"},
	{"TestQueue", "Put.2;Close", "the process crashes", "panic: send on closed channel"},
	{"TestAccounts/transfer", "AtoB;BtoA", "a call never returns", "a call never returns"},
	{"TestWorker", "Start;Stop", "goroutines are left", "1 goroutines are left"},
	{
		"TestPool", "Acquire;Acquire", "the results are those of no sequential order",
		"the calls return true, <nil>; true, <nil>, which they do in no sequential order",
	},
	{"TestPool", "4@Acquire", "the results are those of no sequential order", "which they do in no sequential order"},
	{
		"TestCounter", "before:3xAdd;Add,Receipt;Twice;after:Sum",
		"the last calls show a state that no sequential order leads to",
		`the calls return \d+, which they do in no sequential order`, // The result of Receipt is left out.
	},
}

// Each plain test needs only the standard library and the tested package, and fails.
func TestPlainTestsFailForEachKindOfFinding(t *testing.T) {
	need.Compiler(t)
	folder, err := filepath.Abs("testdata/kinds")
	require.NoError(t, err)
	binary := filepath.Join(t.TempDir(), "kinds.test")
	build(t, folder, binary, nil)
	written := map[string]string{} // the path of each written file, by its name in the package
	var names []string
	for _, f := range findings {
		source, err := plaintest.Write(t.Context(), folder, nil, plaintest.Finding{
			Finding: program.Finding{
				Test: f.test, Program: f.program, Kind: program.Kind(f.kind), Text: "goroutine 1: ...\n",
			},
			Specification: specification(t, binary, f.test, f.program),
		})
		require.NoError(t, err, f.test)
		require.Empty(t, source.Needs) // it uses no declaration of a file that imports sim/ops
		require.NotContains(t, string(source.Text), "github.com/windtunnel/windtunnel/sim")
		text := source.WithComment("It failed.")
		require.Contains(t, string(text), "//\n// It failed.\nfunc "+source.Name+"(t *testing.T) {\n")
		copied := filepath.Join(t.TempDir(), "plain.go")
		require.NoError(t, os.WriteFile(copied, text, 0o600))
		written[filepath.Join(folder, source.Name+"_test.go")] = copied
		names = append(names, source.Name)
	}
	build(t, folder, binary, written)
	var running sync.WaitGroup
	for i, f := range findings {
		running.Go(func() {
			out, err := exec.Command(binary, "-test.run=^"+names[i]+"$").CombinedOutput()
			if err == nil || !regexp.MustCompile(f.prints).Match(out) {
				text, _ := os.ReadFile(written[filepath.Join(folder, names[i]+"_test.go")])
				t.Errorf("%s prints\n%s\nand must print %q\n%s", names[i], out, f.prints, text)
			}
		})
	}
	running.Wait()
}

// build compiles the tests of a package, with more files.
func build(t *testing.T, folder, binary string, files map[string]string) {
	t.Helper()
	overlay, err := json.Marshal(map[string]any{"Replace": files})
	require.NoError(t, err)
	list := filepath.Join(t.TempDir(), "overlay.json")
	require.NoError(t, os.WriteFile(list, overlay, 0o600))
	command := exec.Command("go", "test", "-c", "-overlay", list, "-o", binary, ".")
	command.Dir = folder
	out, err := command.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// specification returns what the calls of a program do when they run one after the other.
func specification(t *testing.T, binary, test, text string) program.Specification {
	t.Helper()
	command := exec.Command(binary, "-test.run=^"+strings.ReplaceAll(test, "/", "$/^")+"$")
	command.Env = append(os.Environ(),
		program.Work{Test: test, Programs: []string{text}, Specify: true}.Variable())
	out, _ := command.CombinedOutput()
	var s program.Specification
	_, err := program.ReadReports(out, func(word string, value []byte) error {
		if word != program.SpecifiedWord { // the word that labels a report with a Specification
			return nil
		}
		return json.Unmarshal(value, &s)
	})
	require.NoError(t, err)
	require.NotEmpty(t, s.File, "%s", out)
	return s
}
