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

// commandFolder is the folder of the windtunnel binary that the tests share.
var commandFolder string

// TestMain runs the tests in the root of the module, because the paths in the manual are relative to it.
func TestMain(m *testing.M) {
	err := os.Chdir("../../../..")
	if err == nil {
		commandFolder, err = os.MkdirTemp("", "manual")
	}
	// A search also runs tests with plain go test, which needs another build of each package. Turn that off to save
	// time; the tests of the manual's guides turn it on again.
	if err := errors.Join(err, os.Setenv("WINDTUNNEL_NO_PLAIN", "true")); err != nil {
		panic(err)
	}
	defer os.RemoveAll(commandFolder)
	m.Run()
}

var buildCommand = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("go", "build", "-o", commandFolder, "./cmd/windtunnel").CombinedOutput()
})

// windtunnelBinary returns the path of the command, which the first call builds.
func windtunnelBinary(t *testing.T) string {
	t.Helper()
	printed, err := buildCommand()
	require.NoError(t, err, "%s", printed)
	return filepath.Join(commandFolder, "windtunnel")
}
