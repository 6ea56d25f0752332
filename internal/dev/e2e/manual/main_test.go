package manual_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// commandFolder has the command that the tests share.
var commandFolder string

// TestMain runs the tests in the root of the module, to which the pages refer.
func TestMain(m *testing.M) {
	err := os.Chdir("../../../..")
	if err == nil {
		commandFolder, err = os.MkdirTemp("", "manual")
	}
	// A search's run with plain go test needs another build of each package, so only the tests of the guides enable it.
	if err := errors.Join(err, os.Setenv("WINDTUNNEL_NO_PLAIN", "true")); err != nil {
		panic(err)
	}
	defer os.RemoveAll(commandFolder)
	m.Run()
}

var buildCommand = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("go", "build", "-o", commandFolder, "./cmd/windtunnel").CombinedOutput()
})

// sharedCommand returns the path of the command, which the first call builds.
func sharedCommand(t *testing.T) string {
	t.Helper()
	printed, err := buildCommand()
	require.NoError(t, err, "%s", printed)
	return filepath.Join(commandFolder, "windtunnel")
}
