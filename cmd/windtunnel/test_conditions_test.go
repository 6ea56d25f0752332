package main

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// The search varies the time of day, and splits TCP writes into several reads. It also does so in a cluster, where the
// clocks of the nodes and the times of files must still agree.
func TestClustersAndTestsRunUnderOtherConditions(t *testing.T) {
	need.Full(t)
	enterModule(t, "testdata/conditions")
	code, out := testCommandLine(t, "test", ".", "--seed", "1", "--seeds", "40", "--for", "20m", "--shrink", "1m")
	require.Equal(t, exitcode.Failed, code, out)
	for _, text := range []string{
		`TestSameDay: .*\n(.+\n)*it fails in a run that begins at 23:`,
		`TestClusterNearMidnight: .*\n(.+\n)*it fails in a run that begins at 23:`,
		`TestOneReadFromNode: .*\n(.+\n)*it fails when a TCP read returns only 1448 of 2000 bytes, at conditions_test`,
		`TestBubbleLeaks: deadlock, `,
		`\n4 failures:\n`,
	} {
		require.Regexp(t, text, out)
	}
	files, err := filepath.Glob("testdata/failures/*.json")
	require.NoError(t, err)
	require.Len(t, files, 4)
	for _, file := range files {
		_, out = testCommandLine(t, "test", "--replay", file)
		require.Contains(t, out, "identical")
	}
}
