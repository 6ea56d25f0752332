package gotest

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOnlyTheFilesOfAStoppedProcessAreClearedAway(t *testing.T) {
	p, l := Package{Folder: t.TempDir()}, &Leftovers{}
	path := func(name string) string { return filepath.Join(p.Folder, filepath.FromSlash(name)) }
	write := func(names ...string) {
		for _, name := range names {
			require.NoError(t, os.MkdirAll(filepath.Dir(path(name)), 0o700))
			require.NoError(t, os.WriteFile(path(name), nil, 0o600))
		}
	}
	write("input")
	end := l.Watch(p)
	write("cache")
	require.NoError(t, os.Chtimes(path("cache"), time.Time{}, time.Now().Add(-time.Hour)))
	end(false)

	end = l.Watch(p)
	write("input", "new.go", "testdata/failures/a.json", "testdata/lock", "out/a")
	require.NoError(t, os.Mkdir(path("empty"), 0o700))
	end(true)
	require.Equal(t, []string{
		path(leftFolder), path("cache"), path("input"), path("new.go"), path("testdata"), path("testdata/failures"),
	}, entriesOf(p.Folder))
	require.Equal(t, []string{path(leftFolder + "/out"), path(leftFolder + "/lock")}, l.Moved())
	require.FileExists(t, path(leftFolder+"/out/a"))
}
