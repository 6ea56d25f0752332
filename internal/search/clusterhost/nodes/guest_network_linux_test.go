package nodes

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestTheNetworkOfGuests(t *testing.T) {
	need.CC(t)
	run := buildTestRun(t, "testdata/guests", "")
	run.Test.Folder = copyOfTestFolder(t, run.Test.Folder, "guests")
	compile := exec.CommandContext(t.Context(), "cc", "-o", "peer", "source/peer.c")
	compile.Dir = run.Test.Folder
	printed, err := compile.CombinedOutput()
	require.NoError(t, err, "%s", printed)
	notes := map[string][]string{"TestTheOutsideIsRefused": {
		"refused tcp 192.0.2.1:80 from peer on node n.test",
		"refused look-up of outside.internal from peer on node n.test",
		"refused udp 192.0.2.1:53 from peer on node n.test",
	}}
	listed, err := exec.CommandContext(t.Context(), run.Test.Binary, "-test.list", "^Test").Output()
	require.NoError(t, err)
	require.NotEmpty(t, listed)
	for name := range strings.FieldsSeq(string(listed)) {
		t.Run(name, func(t *testing.T) {
			run.Test.Test = "^" + name + "$"
			result := requirePasses(t, run)
			require.Equal(t, notes[name], result.Notes)
			if name == "TestLoopbackIsHiddenFromOtherNodes" {
				require.Contains(t, strings.Join(result.Guests[0].Warnings, "\n"), "listens on port 80 of localhost")
			}
		})
	}
}
