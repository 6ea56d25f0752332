package overlay_test

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// This test runs the other tests of this package again for each supported release of Go, which then builds their
// programs.
func TestEachReleaseOfGo(t *testing.T) {
	need.Full(t)
	self, err := os.Executable()
	require.NoError(t, err)
	for _, release := range gotool.Releases() {
		t.Run(release, func(t *testing.T) {
			t.Setenv("GOTOOLCHAIN", release)
			t.Setenv("WINDTUNNEL_EFFORT", "system")
			toolchain, err := overlay.FindToolchain(t.Context(), "testdata/programs")
			require.NoError(t, err)
			require.Equal(t, release, toolchain.Version)
			// Skip the test that runs vet, because the type checker in this binary knows only the release that has
			// built it.
			out, err := exec.CommandContext(t.Context(), self, "-test.v", "-test.skip=PassesVet").CombinedOutput()
			require.NoError(t, err, "%s", out)
			require.Contains(t, string(out), "--- PASS: TestOneSeedGivesOneRun", "the tests have not run")
		})
	}
}
