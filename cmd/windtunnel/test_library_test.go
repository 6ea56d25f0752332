package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/gotest/search"
)

// These tests run the standard library's own tests on the patched runtime and library. They check that the overlay
// behaves like the code that it replaces.

// A difference is an entry of testdata/stdlib/differences.txt: tests that do not simply pass a search. Its outcome is
// "fails" (they cannot be searched), "real" (they need real sockets), "races" (some schedule may fail them) or "slow"
// (they are left out). The outcome "long" means "slow", except in the full suite.
type difference struct {
	outcome, pkg string
	tests        *regexp.Regexp
}

func readDifferences(t *testing.T) (all []difference) {
	text, err := os.ReadFile("testdata/stdlib/differences.txt")
	require.NoError(t, err)
	lines := slices.DeleteFunc(strings.Split(string(text), "\n"), func(l string) bool { return l == "" || l[0] == '#' })
	for entry := range slices.Chunk(lines, 2) {
		fields := strings.Fields(entry[0])
		require.Len(t, fields, 3, entry[0])
		require.Regexp(t, `^ +\S`, entry[len(entry)-1], "a difference needs its cause")
		require.Contains(t, []string{"fails", "real", "races", "slow", "long"}, fields[0])
		if fields[0] == "long" {
			fields[0] = need.AtFull("slow", "") // "" in the full suite, and otherwise "slow"
		}
		all = append(all, difference{fields[0], fields[1], regexp.MustCompile("^(" + fields[2] + ")$")})
	}
	return all
}

// outcomeOf returns "" if a test has passed its search on the simulated network. Otherwise it returns a word for what
// has happened instead.
func outcomeOf(test search.Searchable) string {
	switch {
	case test.Status == search.CouldNotRun:
		return "fails"
	case test.Status == search.HasFailed:
		return "races"
	case test.RealSockets:
		return "real"
	}
	return ""
}

// searchLibrary searches packages of the standard library, and returns their tests and what the search has printed.
func searchLibrary(t *testing.T, expected []difference, seeds, pkg string) (tests []search.Searchable, out string) {
	slow := []string{"^$"}
	for _, d := range expected {
		if d.outcome == "slow" && d.pkg == pkg {
			slow = append(slow, d.tests.String())
		}
	}
	// With --out, no failure file is written into the toolchain.
	code, out := testCommandLine(t, "test", pkg, "--short", "--skip", strings.Join(slow, "|"), "--seed", "1",
		"--seeds", seeds, "--for", "5h", "--shrink", "0", "--out", t.TempDir(), "--json")
	// A test without a verdict gets the outcome "fails", which the caller compares with the expected differences.
	noVerdicts := strings.Count(out, "the search has no verdict")
	require.True(t, code <= 1 || noVerdicts > 0, out)
	for line := range strings.Lines(out) {
		var parsed struct {
			Type string
			search.Searchable
		}
		if json.Unmarshal([]byte(line), &parsed) == nil && parsed.Type == "test" {
			tests = append(tests, parsed.Searchable)
		}
	}
	require.Equal(t, noVerdicts, strings.Count(out, `"type":"problem"`), out)
	require.NotContains(t, out, "internal error")
	return tests, out
}

// checkLibrary requires that the tests of packages have the expected differences, and no others.
func checkLibrary(t *testing.T, seeds string, packages ...string) {
	expected, module := readDifferences(t), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(module, "go.mod"), []byte("module m\n\ngo 1.25\n"), 0o600))
	t.Chdir(module)
	for _, pkg := range packages {
		tests, out := searchLibrary(t, expected, seeds, pkg)
		require.True(t, slices.ContainsFunc(tests, func(s search.Searchable) bool { return s.Runs > 0 }), out)
		for _, test := range tests {
			got, want := outcomeOf(test), ""
			coversTest := func(d difference) bool { return d.pkg == pkg && d.tests.MatchString(test.Test) }
			if at := slices.IndexFunc(expected, coversTest); at >= 0 {
				want = expected[at].outcome
			}
			if got != want && test.Status != search.WasSkipped && (got != "" || want != "races") {
				t.Errorf("%s has the outcome %q, but the list of differences has %q: %s%s", test.Name(), got, want,
					test.Reason, regexp.MustCompile(`.*"type":"failure".*"test":"`+test.Test+`".*`).FindString(out))
			}
		}
	}
}

func TestStandardLibraryTestsOfTimeAndSyncPassOnTheOverlay(t *testing.T) {
	need.Full(t)
	checkLibrary(t, "3", "time", "context", "sync")
}

func TestStandardLibraryTestsPassOnTheOverlayOfEachRelease(t *testing.T) {
	need.Full(t)
	for _, release := range gotool.Releases() {
		t.Run(release, func(t *testing.T) {
			t.Setenv("GOTOOLCHAIN", release)
			checkLibrary(t, "3", "time", "context", "sync", "os/exec", "os/signal", "database/sql", "net", "net/http")
		})
	}
}
