package guest

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// On other processors, the library replaces functions of libc. A process chooses its library once, so these tests run
// again in another one.
func TestTheLibraryOfOtherProcessorsWorksHere(t *testing.T) {
	need.Postgres(t)
	need.Redis(t)
	for _, test := range []string{
		"TestTheLibraryCompilesWithoutWarnings", "TestAServerWithThreadsHasTheTimeAndTheSeedOfTheRun",
		"TestADelayedCommitIsNotVisibleUntilItEnds",
	} {
		command := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+test+"$")
		command.Env = append(os.Environ(), "WINDTUNNEL_SEAM=libc")
		printed, err := command.CombinedOutput()
		require.NoError(t, err, "%s", printed)
		require.Contains(t, string(printed), "--- PASS: "+test)
	}
}
