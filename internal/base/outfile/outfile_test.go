package outfile

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func contentOf(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(content)
}

func TestAWrittenFileKeepsItsPermissions(t *testing.T) {
	path := filepath.Join(t.TempDir(), "results.json")
	require.NoError(t, Check(path))
	require.NoFileExists(t, path, "a check leaves nothing behind")
	require.NoError(t, Write(path, []byte("first")))
	require.NoError(t, os.Chmod(path, 0o640))
	require.NoError(t, Check(path))
	require.Equal(t, "first", contentOf(t, path), "a check changes nothing")
	require.NoError(t, Write(path, []byte("second")))
	require.Equal(t, "second", contentOf(t, path))
	info, err := os.Stat(path)
	require.NoError(t, err)
	if runtime.GOOS != "windows" { // Windows has no permission bits.
		require.Equal(t, os.FileMode(0o640), info.Mode().Perm())
	}
}

func TestAFullDiskLeavesTheOldFileWhole(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "results.json")
	require.NoError(t, Write(path, []byte("old")))
	full := errors.New("no space left on device")
	err := WriteWith(path, func(w io.Writer) error {
		_, err := w.Write([]byte("ne"))
		return errors.Join(err, full)
	})
	require.ErrorIs(t, err, full)
	require.ErrorContains(t, err, path)
	require.Equal(t, "old", contentOf(t, path))
	entries, err := os.ReadDir(folder)
	require.NoError(t, err)
	require.Len(t, entries, 1, "no temporary file is left")
}

func TestALinkStaysALink(t *testing.T) {
	need.Symlinks(t)
	folder := t.TempDir()
	link, file := filepath.Join(folder, "latest.json"), filepath.Join(folder, "run-7.json")
	require.NoError(t, os.Symlink("run-7.json", link))
	require.NoError(t, Check(link))
	for _, content := range []string{"created through the link", "replaced through the link"} {
		require.NoError(t, Write(link, []byte(content)))
		require.Equal(t, content, contentOf(t, file))
	}
	target, err := os.Readlink(link)
	require.NoError(t, err)
	require.Equal(t, "run-7.json", target)
	require.True(t, Same(link, file))
}

func TestWhatCannotBeWrittenIsFoundBeforehand(t *testing.T) {
	folder := t.TempDir()
	file := filepath.Join(folder, "file")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	for path, want := range map[string]string{
		folder:                              "is a folder, must be a file",
		filepath.Join(folder, "no", "file"): syscall.ENOENT.Error(),
		filepath.Join(file, "below"):        syscall.ENOTDIR.Error(),
	} {
		require.ErrorContains(t, Check(path), want)
		require.Error(t, Write(path, nil))
	}
}

func TestADeviceIsWrittenInPlace(t *testing.T) {
	require.NoError(t, Check(os.DevNull))
	require.NoError(t, Write(os.DevNull, []byte("gone")))
}

func TestSameComparesFilesNotSpellings(t *testing.T) {
	t.Chdir(t.TempDir())
	require.True(t, Same("a.json", "./x/../a.json"))
	require.False(t, Same("a.json", "b.json"))
	require.NoError(t, os.WriteFile("a.json", nil, 0o600))
	require.NoError(t, os.Link("a.json", "b.json"))
	require.True(t, Same("a.json", "b.json"))
	require.False(t, Same("a.json", "c.json"))
}
