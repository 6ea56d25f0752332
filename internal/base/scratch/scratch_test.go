package scratch

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// treeOf returns a new folder with empty files.
func treeOf(t *testing.T, files ...string) string {
	folder := t.TempDir()
	for _, name := range files {
		path := filepath.Join(folder, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, nil, 0o600))
	}
	return folder
}

func TestRemoveDeletesOnlyItsPath(t *testing.T) {
	folder := treeOf(t, "tree/a", "tree/b/c", "file", "other/d")
	for _, name := range []string{"tree", "file", "missing", "missing/below"} {
		require.NoError(t, Remove(filepath.Join(folder, name)))
	}
	entries, err := os.ReadDir(folder)
	require.NoError(t, err)
	require.Len(t, entries, 1)
	require.FileExists(t, filepath.Join(folder, "other", "d"))
}

func TestPathsThatNameNoEntryDeleteNothing(t *testing.T) {
	folder := treeOf(t, "a/b/file")
	t.Chdir(filepath.Join(folder, "a", "b"))
	root, err := os.OpenRoot(".")
	require.NoError(t, err)
	defer root.Close()
	require.NoError(t, Remove(""))
	for _, path := range []string{".", "./", "..", "../b/..", "../b/."} {
		require.ErrorIs(t, Remove(path), fs.ErrInvalid, path)
		require.ErrorIs(t, RemoveIn(root, path), fs.ErrInvalid, path)
	}
	require.ErrorIs(t, RemoveBelow(".", "../b"), fs.ErrInvalid)
	require.FileExists(t, "file")
}

func TestLinksAreNotFollowed(t *testing.T) {
	need.Symlinks(t)
	folder := treeOf(t, "mine/file", "tree/file")
	for link, target := range map[string]string{"tree/link": "../mine", "link": "mine", "slash": "mine"} {
		require.NoError(t, os.Symlink(filepath.FromSlash(target), filepath.Join(folder, link)))
	}
	require.ErrorIs(t, RemoveBelow(folder, filepath.Join(folder, "link/file")), errNotFolder)
	require.Error(t, RemoveBelow(folder, filepath.Join(folder, "tree/link/file")))
	for _, name := range []string{"tree", "link", "slash/"} {
		require.NoError(t, Remove(folder+"/"+name))
		_, err := os.Lstat(filepath.Join(folder, name))
		require.ErrorIs(t, err, fs.ErrNotExist)
	}
	require.FileExists(t, filepath.Join(folder, "mine", "file"))
}

func TestReadOnlyFoldersAreDeleted(t *testing.T) {
	need.Unix(t)
	folder := treeOf(t, "tree/closed/below/file", "tree/read/gone/file", "tree/read/file")
	tree := filepath.Join(folder, "tree")
	for name, mode := range map[string]fs.FileMode{"closed": 0, "read": 0o500, ".": 0o500} {
		require.NoError(t, os.Chmod(filepath.Join(tree, name), mode))
	}
	require.NoError(t, RemoveBelow(folder, filepath.Join(tree, "read", "gone")))
	require.NoDirExists(t, filepath.Join(tree, "read", "gone"))
	info, err := os.Stat(filepath.Join(tree, "read"))
	require.NoError(t, err)
	require.Equal(t, fs.FileMode(0o500), info.Mode().Perm(), "a folder that stays keeps its mode")

	require.NoError(t, Remove(tree))
	require.NoDirExists(t, tree)
}

func TestATreeMayBeDeeperThanTheLongestPath(t *testing.T) {
	need.Unix(t)
	const name = "a-folder-with-a-name-that-has-fifty-bytes-in-total"
	folder := t.TempDir()
	root, err := os.OpenRoot(folder)
	require.NoError(t, err)
	for range 100 {
		require.NoError(t, root.Mkdir(name, 0o700))
		below, err := root.OpenRoot(name)
		require.NoError(t, err)
		root.Close()
		root = below
	}
	root.Close()
	require.NoError(t, Remove(filepath.Join(folder, name)))
	require.NoDirExists(t, filepath.Join(folder, name))
}
