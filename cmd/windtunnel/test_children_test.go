package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/process/firewall"
)

func TestInexactTestsAreSearched(t *testing.T) {
	need.Nightly(t)
	if err := firewall.Check(); err != nil {
		t.Skip(err)
	}
	enterModule(t, "testdata/children")
	t.Setenv("COUNTERS", t.TempDir())
	code, out := testCommandLine(t, "test", "--seed", "1", "--seeds", "40", "--for", "20m", "--parallel", "1",
		"--shrink", "0")
	require.Equal(t, exitcode.Failed, code, out)
	for _, text := range []string{
		`\nmay not repeat exactly: 3 tests with real processes`, `\nsearched 3 of 4 tests`, `\n2 failures:\n`,
		`not counted: \S+TestFailsOnce failed once`,
	} {
		require.Regexp(t, text, out)
	}
	require.NotContains(t, out, "wanted from outside")
	for _, test := range []string{"TestBugBesideChild", "TestBugInSomeRuns"} {
		files, err := filepath.Glob("testdata/failures/*" + test + "*.json")
		require.NoError(t, err)
		require.Len(t, files, 1, out)
		code, replayed := testCommandLine(t, "test", "--replay", files[0])
		require.Equal(t, exitcode.Failed, code, replayed)
		require.Regexp(t, `(?s)replayed: same failure.*a sale is lost.*\nnot exact: `, replayed)
	}
}

func TestASearchWarnsIfItsFailureFilesBreakATest(t *testing.T) {
	need.Compiler(t)
	enterModule(t, "testdata/inputs")
	search := func(flags ...string) string {
		args := append([]string{"test", "--seed", "1", "--seeds", "40", "--for", "20m", "--shrink", "0"}, flags...)
		code, out := testCommandLine(t, args...)
		require.Equal(t, exitcode.Failed, code, out)
		return out
	}
	require.Contains(t, search("--run", "Sales"), "testdata/failures is new; if a test reads all of testdata, move it")
	require.NoError(t, os.RemoveAll("testdata/failures"))
	require.Contains(t, search(),
		"go test now fails: example.com/inputs.TestPrices reads the new folder testdata/failures")

	require.NoError(t, os.Rename("testdata/failures", ".failures"))
	out := search("--failures", ".failures")
	require.Regexp(t, `replayed \.failures/\S+: it still fails`, out)
	require.Contains(t, out, "searched 2 of 2 tests")
	require.NoError(t, os.RemoveAll(".failures"))
	require.Contains(t, search("--failures", ".failures"), "--replay .failures/")
	require.NoDirExists(t, "testdata/failures")
}
