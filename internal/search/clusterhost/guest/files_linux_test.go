package guest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodedisk"
)

func folderWith(t *testing.T, files map[string]string) string {
	folder, content := t.TempDir(), fstest.MapFS{}
	for name, text := range files {
		content[name] = &fstest.MapFile{Data: []byte(text)}
	}
	require.NoError(t, os.CopyFS(folder, content))
	return folder
}

func filesIn(t *testing.T, folder string) map[string]string {
	files := map[string]string{}
	require.NoError(t, fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			var text []byte
			text, err = os.ReadFile(filepath.Join(folder, name))
			files[name] = string(text)
		}
		return err
	}))
	return files
}

func TestRestoreUndoesEveryChange(t *testing.T) {
	files := map[string]string{"kept": "1", "written": "2", "moved": "3", "replaced": "4", "base/gone": "5", "a/b": "6"}
	snapshot, err := readSnapshot(folderWith(t, files))
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	restored, err := snapshot.restore(".", nodedisk.Original{})
	require.NoError(t, err)
	require.NoError(t, os.Link("kept", "../link"))

	require.NoError(t, os.WriteFile("written", []byte("x"), 0o600))
	require.NoError(t, os.Rename("moved", "replaced"))
	require.NoError(t, os.MkdirAll("moved/new", 0o700))
	require.NoError(t, os.Remove("base/gone"))
	require.NoError(t, os.RemoveAll("a"))
	require.NoError(t, os.WriteFile("a", nil, 0o600))
	_, err = snapshot.restore(".", restored)
	require.NoError(t, err)
	require.Equal(t, files, filesIn(t, "."))

	kept, _ := os.Stat("kept")
	link, _ := os.Stat("../link")
	require.True(t, os.SameFile(kept, link), "an unchanged file was copied again")
}

// restore watches a folder with at least eight files for changes, so that it need not compare them each time.
func TestRestoreSkipsOnlyAWatchedFolderThatIsUntouched(t *testing.T) {
	files, others := map[string]string{}, map[string]string{}
	for _, name := range strings.Split("abcdefgh", "") {
		files["base/"+name], others["base/"+name] = name, "other"
	}
	snapshot, err := readSnapshot(folderWith(t, files))
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	var restored nodedisk.Original
	restore := func(s *Snapshot) (skipped bool) {
		earlier := entryOf(restored, "base")
		restored, err = s.restore(".", restored)
		require.NoError(t, err)
		return entryOf(restored, "base").Info == earlier.Info
	}
	restore(snapshot)
	for name, change := range map[string]func() error{
		"write":    func() error { return os.WriteFile("base/a", []byte("x"), 0o600) },
		"truncate": func() error { return os.Truncate("base/a", 0) },
		"chmod":    func() error { return os.Chmod("base/a", 0o644) },
		"add":      func() error { return os.WriteFile("base/new", nil, 0o600) },
		"remove":   func() error { return os.Remove("base/a") },
		"move out": func() error { return os.Rename("base/a", "a") },
		"replace":  func() error { return errors.Join(os.Rename("base", "old"), os.Mkdir("base", 0o700)) },
		"map": func() error {
			file, err := os.OpenFile("base/a", os.O_RDWR, 0)
			require.NoError(t, err)
			defer file.Close()
			memory, err := unix.Mmap(int(file.Fd()), 0, 1, unix.PROT_WRITE, unix.MAP_SHARED)
			require.NoError(t, err)
			memory[0] = 'x'
			return unix.Munmap(memory)
		},
	} {
		require.NoError(t, change(), name)
		require.False(t, restore(snapshot), name)
		require.Equal(t, files, filesIn(t, "."), name)
		restore(snapshot) // The copying may have ended the watch.
		require.Equal(t, watcher().fd >= 0, restore(snapshot), name)
	}
	other, err := readSnapshot(folderWith(t, others))
	require.NoError(t, err)
	restore(other)
	require.Equal(t, others, filesIn(t, "."))
}

func TestWhatCannotBeAGuestIsRefused(t *testing.T) {
	folder := folderWith(t, map[string]string{"script": "exit\n"})
	require.NoError(t, os.Chmod(filepath.Join(folder, "script"), 0o755))
	self, err := os.Executable()
	require.NoError(t, err)
	for name, want := range map[string]string{
		"./missing": "is not installed", "./script": "no program for Linux", self: "it is written in Go",
	} {
		_, err := Find(name, folder)
		require.ErrorContains(t, err, want)
	}
	t.Setenv("CC", "./missing")
	require.ErrorContains(t, compileLibrary(filepath.Join(folder, "library"), "arm64"), "install gcc")
}

// A stall is checked once a second, with the CPU time that the guest has used. On a busy machine, that time grows
// slowly.
func TestAGuestFailsIfItHangsButNotIfTheMachineIsBusy(t *testing.T) {
	// seconds checks a guest that uses perSecond of CPU time in each second, until it fails or 100 seconds are over.
	seconds := func(perSecond time.Duration) (n int, err error) {
		for s := new(stall); err == nil && n < 100; n++ {
			err = s.check("server", time.Duration(n)*perSecond)
		}
		return n, err
	}
	_, err := seconds(time.Second)
	require.ErrorContains(t, err, "has computed for 20s")
	_, err = seconds(0)
	require.ErrorContains(t, err, "has waited for 20s in real time")
	_, err = seconds(time.Millisecond)
	require.NoError(t, err, "on a busy machine")
}
