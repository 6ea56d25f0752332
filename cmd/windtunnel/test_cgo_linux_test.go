package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// A test whose C code waits in virtual time is searched as usual. If a timeout of its C code expires in real time, the
// search gives no verdict instead of reporting a failure.
func TestCCodeHasVirtualTimeOrNoVerdict(t *testing.T) {
	need.Compiler(t)
	need.CC(t)
	enterModule(t, "testdata/sleeps")
	search := func(test string) (code int, out string) {
		return testCommandLine(t, "test", "--seed=1", "--seeds=20", "--for=20m", "--shrink=0", "--run="+test)
	}
	code, out := search("Virtual")
	require.Zero(t, code, out)
	require.Contains(t, out, "1 of 1 tests repeat exactly")

	code, out = search("Real")
	require.Equal(t, exitcode.NotStarted, code, out)
	require.Contains(t, out, "a timeout of C code, which has expired in real time")
	require.NotContains(t, out, "--- FAIL")
}
