package guest

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"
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
	_, err = snapshot.restore(".")
	require.NoError(t, err)
	require.NoError(t, os.Link("kept", "../link"))

	require.NoError(t, os.WriteFile("written", []byte("x"), 0o600))
	require.NoError(t, os.Rename("moved", "replaced"))
	require.NoError(t, os.MkdirAll("moved/new", 0o700))
	require.NoError(t, os.Remove("base/gone"))
	require.NoError(t, os.RemoveAll("a"))
	require.NoError(t, os.WriteFile("a", nil, 0o600))
	_, err = snapshot.restore(".")
	require.NoError(t, err)
	require.Equal(t, files, filesIn(t, "."))

	kept, _ := os.Stat("kept")
	link, _ := os.Stat("../link")
	require.True(t, os.SameFile(kept, link), "an unchanged file was copied again")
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
	require.ErrorContains(t, compileLibrary(filepath.Join(folder, "library")), "install gcc")
}

func TestOnlyALongComputationOrWaitEndsATurn(t *testing.T) {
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
