package nodedisk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// statusOfAll returns all that a program can learn about the files below a root, including whether they have extended
// attributes.
func statusOfAll(t *testing.T, root string) (all []string) {
	require.NoError(t, filepath.Walk(root, func(path string, info fs.FileInfo, err error) error {
		require.NoError(t, err)
		target, _ := os.Readlink(path)
		all = append(all, fmt.Sprint(path[len(root):], info.Mode(), info.Size(), info.ModTime(), target,
			info.Sys().(*syscall.Stat_t).Uid, hasExtended(path)))
		return nil
	}))
	return all
}

func TestADiskAfterRecycleIsLikeANewOne(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o022))
	newRoot := func() string {
		d, err := NewStandard(t.TempDir(), "a", Options{})
		require.NoError(t, err)
		d.Close()
		return d.Folder
	}
	spares.roots = nil
	root := newRoot()
	if hasExtended(root) {
		t.Skip("all files of this machine have extended attributes")
	}
	want := statusOfAll(t, root)
	for name, c := range map[string]struct {
		change func(root string) error // what a program does to the disk
		reused bool                    // whether Recycle keeps the root as a spare for the next disk
	}{
		"nothing":    {func(string) error { return nil }, true},
		"time":       {func(root string) error { return os.Chtimes(root+"/var/lib", time.Now(), time.Now()) }, true},
		"owner":      {func(root string) error { return os.Lchown(root+"/var/run", 65534, 65534) }, true},
		"new file":   {func(root string) error { return os.WriteFile(root+"/dev/shm/a", nil, 0o600) }, false},
		"new folder": {func(root string) error { return os.Mkdir(root+"/data", 0o755) }, false},
		"removed":    {func(root string) error { return os.Remove(root + "/run/lock") }, false},
		"renamed":    {func(root string) error { return os.Rename(root+"/srv", root+"/data") }, false},
		"mode":       {func(root string) error { return os.Chmod(root+"/tmp", 0o755|fs.ModeSticky) }, false},
		"attribute":  {func(root string) error { return unix.Setxattr(root+"/etc", "user.a", []byte("b"), 0) }, false},
		"other link": {func(root string) error {
			return errors.Join(os.Remove(root+"/var/run"), os.Symlink("../tmp", root+"/var/run"))
		}, false},
		"link for a folder": {func(root string) error {
			return errors.Join(os.Remove(root+"/mnt"), os.Symlink("srv", root+"/mnt"))
		}, false},
	} {
		err := c.change(root)
		lacksUser := name == "owner" && errors.Is(err, syscall.EINVAL) // as in a user namespace
		if lacksUser || errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) {
			continue // The user or the file system cannot make the change.
		}
		require.NoError(t, err, name)
		Recycle(root)
		require.Equal(t, c.reused, len(spares.roots) == 1, name)
		root = newRoot()
		require.Empty(t, spares.roots, name)
		require.Equal(t, want, statusOfAll(t, root), name)
	}

	Recycle(root)
	require.NoError(t, os.RemoveAll(spares.roots[0]))
	require.Equal(t, want, statusOfAll(t, newRoot()), "somebody has removed the spare")
}
