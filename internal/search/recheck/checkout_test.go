package recheck

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// A temporary checkout may have a symbolic link to the user's own testdata. The failure files behind that link must
// stay.
func TestOnlyFailureFilesInsideTheCheckoutAreRemoved(t *testing.T) {
	need.Symlinks(t)
	checkout, user := t.TempDir(), t.TempDir()
	require.NoError(t, os.MkdirAll(checkout+"/a/testdata/failures", 0o700))
	require.NoError(t, os.Mkdir(user+"/failures", 0o700))
	require.NoError(t, os.Symlink(user, checkout+"/testdata"))
	require.NoError(t, removeFailures(checkout, checkout))
	require.NoError(t, removeFailures(checkout, checkout+"/a"))
	require.DirExists(t, user+"/failures")
	require.NoDirExists(t, checkout+"/a/testdata/failures")
}
