package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// The failure file was written by an earlier release, for a test that windtunnel test --types has generated.
func TestAReleasedFailureOfAGeneratedTestReplays(t *testing.T) {
	need.CC(t) // skips the test without a C compiler
	enterCopyOfTypes(t, "../../testdata/released/80e9fd14/types")
	code, out := testCommandLine(t, "test", "--replay", "testdata/failures/shelves.TestTypes_Shelf-2ef4.json")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "the results are those of no sequential order in TestTypes_Shelf")
}
