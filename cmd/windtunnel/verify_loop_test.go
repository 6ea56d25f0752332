//go:build unix

package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// If --flaky has found a failure only by running plain go test in a loop, verify runs that loop again.
func TestVerifyRepeatsTheLoopThatHasFailed(t *testing.T) {
	need.Full(t)
	source, err := os.ReadFile("testdata/flakes/loop_test.go")
	require.NoError(t, err)
	sample, err := os.ReadFile("testdata/flakes/loop-v1.json")
	require.NoError(t, err)
	r := newRepository(t)
	r.commit("draw", "go.mod", "module example.com/flakes\n\ngo 1.25\n", "loop_test.go", string(source),
		"sample.json", string(sample))
	code, out := r.run("test", "--flaky", "TestOnlyPlain", "--for", "1h", "--parallel", "1")
	require.Equal(t, exitcode.Failed, code, out)
	require.Regexp(t, `(?s)has failed in run.*--- FAIL.*\nloop_test.go:19\n.*drawn.*of: go test .* verify `, out)
	file := onlyFailure(t, "testdata/failures")
	code, out = r.run("test", "--replay", file)
	require.Equal(t, exitcode.NotStarted, code, out)

	const bug = "rand.IntN(2) == 0"
	r.verifyEdits(file, "loop_test.go", string(source), []edit{
		{"moved", []string{"func TestOnly", "\nfunc TestOnly"}, exitcode.Failed, `still fails\n.*\n  loop_test.go:20`},
		{"fixed", []string{bug, "false"}, exitcode.OK, `(?s)fixed, with 99%.*plain go test.*a sleep or a retry`},
	})

	// sample.json is a stored failure file whose test binary is not in any cache. So the control run with the unfixed
	// code must be built from a commit.
	code, out = r.run("verify", "sample.json", "--for", "2s")
	require.Equal(t, exitcode.Incomplete, code, out)
	require.Contains(t, out, "cannot tell")
	t.Run("more edits", func(t *testing.T) {
		need.Full(t)
		r := r
		r.t = t
		code, out = r.run("verify", "sample.json", "--for", "1h", "--rarer", "1", "--before", "HEAD")
		require.Equal(t, exitcode.OK, code, out)
		r.verifyEdits(file, "loop_test.go", string(source), []edit{
			{"skipped", []string{"!isPlain()", "true"}, exitcode.Incomplete, `skips itself`},
			{"returns early", []string{`t.Log("drawing")`, "return"}, exitcode.Incomplete, "no run reaches"},
		})
	})
}
