package manual_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// The guide runs in a copy of the shop whose module does not require windtunnel.
func TestTheShopHasTheRaceOfTheGuide(t *testing.T) {
	if !*withDatabases {
		t.Skip("needs PostgreSQL and Redis; .ci/run databases runs it")
	}
	s := copyShop(t)
	requirements := filepath.Join(s.folder, "go.mod")
	printed, err := exec.Command("go", "mod", "edit", "-droprequire", module, "-dropreplace", module,
		requirements).CombinedOutput()
	require.NoError(t, err, "%s", printed)
	before, err := os.ReadFile(requirements)
	require.NoError(t, err)

	path := "PATH=" + filepath.Dir(s.windtunnel) + string(filepath.ListSeparator) + os.Getenv("PATH")
	play(t, "docs/testing/races.md", s.folder, append(os.Environ(), path))

	after, err := os.ReadFile(requirements)
	require.NoError(t, err)
	require.Equal(t, string(before), string(after))
}
