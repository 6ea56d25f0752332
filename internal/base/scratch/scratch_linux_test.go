package scratch

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestRemoveDeletesNothingBelowAMountPoint(t *testing.T) {
	bind := need.OwnMounts(t)
	if bind == nil { // the test runs in a child process with its own mount namespace
		return
	}
	t.Chdir(treeOf(t, "mine/below/file", "tree/a", "tree/in/folder/hidden", "tree/in/z", "tree/z/z", "second/file"))
	require.NoError(t, os.WriteFile("mine/text", []byte("mine"), 0o600))
	require.NoError(t, os.Chmod("mine", 0o555))
	defer os.Chmod("mine", 0o700)
	for source, target := range map[string]string{"mine": "tree/in/folder", "mine/text": "second/file"} {
		target, err := filepath.Abs(target)
		require.NoError(t, err)
		bind(source, target)
	}

	require.ErrorContains(t, Remove("tree"), "tree/in/folder was not removed, because something is mounted there")
	require.ErrorContains(t, Remove("second"), "second/file was not removed, because something is mounted there")
	require.ErrorIs(t, Remove("tree/in/folder"), syscall.EBUSY)
	require.ErrorIs(t, RemoveBelow("tree", "tree/in/folder/below/file"), syscall.EBUSY)

	require.FileExists(t, "mine/below/file")
	text, err := os.ReadFile("mine/text")
	require.NoError(t, err)
	require.Equal(t, "mine", string(text))
	info, err := os.Stat("mine")
	require.NoError(t, err)
	require.EqualValues(t, 0o555, info.Mode().Perm())
	for pattern, want := range map[string]string{"tree/*": "tree/in", "tree/in/*": "tree/in/folder"} {
		left, _ := filepath.Glob(pattern)
		require.Equal(t, []string{want}, left, "all other entries are deleted")
	}
}
