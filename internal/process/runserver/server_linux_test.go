package runserver

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// If the files of a run were removed before the run is killed, the run would fail, and the caller would take that for a
// failure of the test.
func TestARunThatTakesTooLongKeepsItsFilesUntilItIsKilled(t *testing.T) {
	need.Program(t, "sh")
	var s server
	var missing error
	file := func() string { return filepath.Join(s.folder, "file") }
	r := Request{
		Timeout: time.Hour,
		Command: func(memory *os.File, _ string) *exec.Cmd { // This server never ends a run.
			marker := string(s.memory.Value.Server.Marker[:])
			command := exec.Command("sh", "-c", `printf %s "$0"; read -r line <&4`, marker)
			command.ExtraFiles = []*os.File{memory}
			return command
		},
		Write: func(*os.File) error { return os.WriteFile(file(), nil, 0o600) },
		Read: func(*os.File) error {
			_, missing = os.Stat(file())
			return nil
		},
	}
	err := s.start(t.Context(), r)
	if err == nil {
		_, err = s.run(t.Context(), r, time.Nanosecond)
	}
	s.close()
	require.ErrorIs(t, err, errTooLong)
	require.NoError(t, missing)
	require.NoDirExists(t, s.folder)
}
