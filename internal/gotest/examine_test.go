package gotest

import (
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Plain go test may never have the order in which the race happens, also if it is in the test's own code.
func TestADataRaceWithoutDelaysIsAFailure(t *testing.T) {
	for _, file := range []string{"queue.go", "queue_test.go"} {
		test := sample()
		test.Package.Folder = t.TempDir()
		test.Package.Module = test.Package.Folder
		report := "WARNING: DATA RACE\nRead at 0x00c0000 by goroutine 8:\n" +
			"  example.com/m/queue.TestX.func1()\n      " + test.Package.Folder + "/" + file + ":12 +0x2a\n"
		test.prepare = func(command *exec.Cmd) { // in place of a test binary
			command.Path, command.Args = "/bin/sh", []string{"sh", "-c", `echo "$1"; exit 66`, "sh", report}
		}
		e := test.Examine(t.Context(), time.Minute)
		require.Empty(t, e.Problem)
		require.NotNil(t, e.Found)
		require.Equal(t, "data race at "+file+":12", e.Found.Outcome.Failure.Key)
	}
}
