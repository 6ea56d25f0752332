package sourcetree

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/gotest"
)

// module is a package in the folder "shop" of a module.
type module struct {
	gotest.Package
	t *testing.T
}

func newModule(t *testing.T, files ...string) module {
	root := t.TempDir()
	m := module{gotest.Package{Module: root, Folder: filepath.Join(root, "shop")}, t}
	for _, name := range append(files, "shop.go") {
		m.write(name, "old")
		require.NoError(t, os.Chtimes(m.path(name), time.Time{}, time.Now().Add(-time.Hour)))
	}
	return m
}

func (m module) path(name string) string { return filepath.Join(m.Folder, filepath.FromSlash(name)) }

func (m module) write(name, text string) {
	require.NoError(m.t, os.MkdirAll(filepath.Dir(m.path(name)), 0o700))
	require.NoError(m.t, os.WriteFile(m.path(name), []byte(text), 0o600))
}

// state returns the content of each file of the module, and "" for each folder.
func (m module) state() map[string]string {
	state := map[string]string{}
	require.NoError(m.t, filepath.WalkDir(m.Module, func(path string, _ fs.DirEntry, err error) error {
		text, _ := os.ReadFile(path)
		state[path] = string(text)
		return err
	}))
	return state
}

// run makes a run that ends by itself.
func (m module) run(tree *Tree, process func() records.Log) (disturbed bool) {
	return tree.Run(m.Package, func() (records.Log, bool) { return process(), false })
}

func changed(names ...string) (log records.Log) {
	for _, name := range names {
		log.Entries = append(log.Entries, records.Entry{Kind: records.Changed, Name: name})
	}
	return log
}

func TestWhatARunHasChangedIsRestored(t *testing.T) {
	m, tree := newModule(t, "golden", "input", "testdata/a/b", "../go.mod"), &Tree{}
	before := m.state()
	for run := range 2 {
		disturbed := m.run(tree, func() records.Log {
			m.write("golden", "new")
			m.write("testdata/rapid/x.fail", "new")
			m.write("../out.log", "new")
			require.NoError(t, os.Remove(m.path("input")))
			require.NoError(t, os.RemoveAll(m.path("testdata/a")))
			return changed("golden", "testdata/rapid", "testdata/rapid/x.fail",
				m.path("../out.log"), "input", "testdata/a")
		})
		require.Equal(t, run == 0, disturbed, "only the first run may have had company")
		require.Equal(t, before, m.state())
	}
	tree.RunPlain(m.Package, func() { m.write("testdata/rapid/y.fail", "new") })
	require.Equal(t, before, m.state())

	m.write("testdata/rapid/of the user", "new")
	tree.RunPlain(m.Package, func() {})
	require.FileExists(t, m.path("testdata/rapid/of the user"))
}

func TestFilesOfTheUserStay(t *testing.T) {
	m, tree := newModule(t, "golden", "../.git/index"), &Tree{}
	require.False(t, m.run(tree, func() records.Log { return changed("removed again") }))
	require.Empty(t, tree.Left(m.Package))

	m.write("golden", "an edit before the run")
	require.NoError(t, os.Chtimes(m.path("golden"), time.Time{}, time.Now().Add(-time.Minute)))
	outside := filepath.Join(t.TempDir(), "outside")
	require.NoError(t, os.WriteFile(outside, nil, 0o600))
	var during map[string]string
	m.run(tree, func() records.Log {
		for _, name := range []string{"notes", "shop.go", "out/of the user", "../.git/lock", "same name"} {
			m.write(name, "new")
		}
		during = m.state()
		log := changed("golden", "shop.go", "out", "../.git/lock", outside)
		log.Entries = append(log.Entries, records.Entry{Kind: records.Entered, Name: t.TempDir()},
			records.Entry{Kind: records.Changed, Name: "same name"}, records.Entry{Kind: records.Entered},
			records.Entry{Kind: records.Changed, Name: "notes"})
		return log
	})
	require.Equal(t, during, m.state())
	require.FileExists(t, outside)
}

func TestARunBesideTheFirstWriterIsDisturbed(t *testing.T) {
	m, tree := newModule(t), &Tree{}
	done := make(chan bool)
	disturbed := m.run(tree, func() records.Log {
		go func() {
			done <- m.run(tree, func() records.Log {
				m.write("lock", "")
				return changed("lock")
			})
		}()
		for tree.Left(m.Package) == "" {
			runtime.Gosched()
		}
		require.FileExists(t, m.path("lock"), "nothing changes under a run")
		return records.Log{}
	})
	require.True(t, disturbed)
	require.True(t, <-done)
	require.NoFileExists(t, m.path("lock"))
}

func TestOnlyTheFilesOfAStoppedProcessAreClearedAway(t *testing.T) {
	m, tree := newModule(t, "input"), &Tree{}
	m.run(tree, func() records.Log {
		m.write("cache", "")
		require.NoError(t, os.Chtimes(m.path("cache"), time.Time{}, time.Now().Add(-time.Hour)))
		return records.Log{}
	})
	tree.Run(m.Package, func() (records.Log, bool) {
		for _, name := range []string{"input", "new.go", "testdata/failures/a.json", "testdata/lock", "out/a", "own"} {
			m.write(name, "new")
		}
		require.NoError(t, os.Mkdir(m.path("empty"), 0o700))
		return changed("own"), true
	})
	require.Equal(t, []string{
		m.path(strayFolder), m.path("cache"), m.path("input"), m.path("new.go"), m.path("shop.go"), m.path("testdata"),
	}, entriesOf(m.Folder))
	require.Equal(t, []string{m.path("testdata/failures")}, entriesOf(m.path("testdata")))
	require.Equal(t, []string{m.path(strayFolder + "/lock"), m.path(strayFolder + "/out")}, tree.TakeMoved())
	require.FileExists(t, m.path(strayFolder+"/out/a"))
}

func TestASerializedPackageHasOneRunAtATime(t *testing.T) {
	m, tree := newModule(t), &Tree{}
	tree.Serialize(m.Package)
	require.False(t, m.run(tree, func() records.Log {
		require.False(t, tree.open(m.Package).running.TryRLock())
		return records.Log{}
	}))
}
