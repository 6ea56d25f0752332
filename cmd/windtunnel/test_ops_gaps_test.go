package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestUncheckedOperationsOfTypesAreReportedBesideAFailure(t *testing.T) {
	need.Compiler(t)
	released, err := filepath.Abs("../../testdata/released")
	require.NoError(t, err)
	enterModule(t, "testdata/ops")
	code, out := testCommandLine(t, "test", "./gaps", "--seed=1", "--seeds=4", "--for=20m", "--shrink=0")
	require.Equal(t, exitcode.Failed, code, out)
	require.Equal(t, 1, strings.Count(out, "--- FAIL"), out)
	require.Contains(t, out, "FAIL: example.com/planted/gaps.TestBug")
	require.Regexp(t, `not checked: .*the results of Sample, which vary`, out)
	require.Regexp(t, `not checked: .*Wait in TestBlocked, which has returned in no run`, out)
	require.Contains(t, out, "had a rare random result")
	require.NotContains(t, out, "Ping")

	// Stored failure files must still replay. The first is of Go 1.26, which has other scheduling points.
	_, out = testCommandLine(t, "test", "--replay", filepath.Join(released, "e6bd2031", "ops-wrong-result.json"))
	require.Contains(t, out, "replayed: same failure")
	_, out = testCommandLine(t, "test", "--replay", filepath.Join(released, "cd3ad208", "ops-go1.27.json"))
	require.Contains(t, out, "replayed: identical", "has sim/ops gained a scheduling point?")
}
