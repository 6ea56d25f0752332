package main

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// `windtunnel replay` finds the test of each file, and the failure has the key that the file has stored.
func TestClustersAndProgramsOfTheReleasedVersionReplay(t *testing.T) {
	if !*goTests {
		t.Skip("compiles the standard library; .ci/run gotests plays it")
	}
	for name, module := range map[string]string{
		"node": "testdata/cluster", "store": "../../examples/logstore", "ops": "testdata/ops",
	} {
		t.Run(name, func(t *testing.T) {
			path, err := filepath.Abs("../../testdata/released/dec3f642/failures/" + name + ".json")
			require.NoError(t, err)
			file, err := explore.ReadFile(path)
			require.NoError(t, err)
			enterModule(t, module)
			code, out := testCommandLine(t, "replay", path)
			require.Equal(t, exitcode.Failed, code, out)
			require.Contains(t, out, "failed: "+file.Failure.Key+",")
		})
	}
}
