package upgrade

import (
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// The paths of a generated test, relative to its package.
var (
	userFiles  = []string{"../.env", "notes.txt", "testdata/a.csv", "testdata/deep/b.csv", "../other/c.txt"}
	newFiles   = []string{"../.env.bak", "draft/d.txt", "testdata/e.csv"}
	otherPaths = []string{"testdata", "testdata/deep", "../other", "link", "link/c.txt", "$TEMP/f"}
)

// drawScript returns a script for testdata/writer. Its paths are relative, so it must not change the user's module.
func drawScript(random *rand.Rand) string {
	var script strings.Builder
	pick := func(all []string) string { return all[random.IntN(len(all))] }
	paths := slices.Concat(userFiles, newFiles, otherPaths)
	for range 1 + random.IntN(8) {
		operation := pick(strings.Fields("write open rename aside link symlink chmod remove"))
		fmt.Fprintln(&script, operation, pick(paths), pick(paths))
	}
	return script.String()
}

// contents returns the mode and the content, or the target, of each file of a project.
func (p project) contents() map[string]string {
	files := map[string]string{}
	require.NoError(p.t, fs.WalkDir(os.DirFS(p.folder), ".", func(name string, entry fs.DirEntry, err error) error {
		require.NoError(p.t, err)
		if entry.Name() == ".failures" {
			return fs.SkipDir
		}
		info, err := entry.Info()
		require.NoError(p.t, err)
		files[name] = info.Mode().String()
		if info.Mode().IsRegular() {
			files[name] += p.read(name)
		}
		return nil
	}))
	return files
}

func newWriter(t *testing.T, version string) project {
	p := project{t, t.TempDir(), commandOf(t, version)}
	p.copy(filepath.Join("testdata", "writer"), ".")
	for _, name := range append(slices.Clip(userFiles), "key") {
		p.write("shop/"+name, "the only copy of "+name)
		require.NoError(t, os.Chtimes(p.path("shop/"+name), time.Time{}, time.Now().Add(-time.Hour)))
	}
	require.NoError(t, os.Symlink(p.path("other"), p.path("shop/link")))
	return p
}

// searchAndKill calls edit whenever a test has made a step, and sends a signal to the search after some steps.
func (p project) searchAndKill(env []string, steps int, signal os.Signal, edit func(step int)) {
	path := filepath.Join(p.t.TempDir(), "steps")
	require.NoError(p.t, syscall.Mkfifo(path, 0o600))
	pipe, err := os.OpenFile(path, os.O_RDWR, 0)
	require.NoError(p.t, err)
	var printed strings.Builder
	search := exec.Command(p.command, strings.Fields("test ./shop --parallel 2 --failures .failures"+bounds)...)
	search.Dir, search.Stdout, search.Stderr = p.folder, &printed, &printed
	search.Env = slices.Concat(search.Environ(), env, []string{"STEPS=" + path})
	require.NoError(p.t, search.Start())
	go func() {
		_ = search.Wait() // The test kills the search, so an error is expected.
		_, _ = pipe.WriteString("!")
	}()
	defer pipe.Close()
	for step, mark := 1, []byte{0}; ; step++ {
		_, err := pipe.Read(mark)
		require.NoError(p.t, err)
		switch {
		case mark[0] == '!':
			require.Greater(p.t, step, 1, "no test has run: %s", &printed)
			return
		case step < steps:
			edit(step)
		case step == steps:
			_ = search.Process.Signal(signal) // The search may have ended already.
		}
	}
}

// editDuringSearch returns the files of a module after a search, and the files of a twin that has had only the edits.
func editDuringSearch(t *testing.T, version string, seed uint64) (got, want map[string]string) {
	random := rand.New(rand.NewPCG(seed, 0))
	p, twin := newWriter(t, version), newWriter(t, version)
	env := []string{"FIRST=" + drawScript(random), "SECOND=" + drawScript(random)}
	if seed%3 == 0 { // This move escapes the copy.
		env[1] = "SECOND=aside $SOURCE/key " + []string{"key.bak", "$SOURCE/key.bak", "$TEMP/key"}[seed/3%3]
	}
	t.Log(seed, env)
	edited, signal := slices.Concat(userFiles, newFiles), []os.Signal{os.Kill, os.Interrupt}[random.IntN(2)]
	p.searchAndKill(env, 1+random.IntN(200), signal, func(step int) {
		if name := "shop/" + edited[random.IntN(len(edited))]; random.IntN(8) == 0 {
			twin.write(name, fmt.Sprint("edit ", step))
			_ = os.MkdirAll(filepath.Dir(p.path(name)), 0o750) // The comparison shows what has failed.
			_ = os.WriteFile(p.path(name), fmt.Append(nil, "edit ", step), 0o600)
		}
	})
	got = p.contents()
	if moved, ok := got["shop/key.bak"]; ok && got["shop/key"] == "" { // as after a killed go test
		got["shop/key"] = moved
		delete(got, "shop/key.bak")
	}
	return got, twin.contents()
}

func TestAKilledSearchLosesNoFileAndNoEdit(t *testing.T) {
	need.Compiler(t)
	for seed := range need.AtFull[uint64](12, 150) {
		got, want := editDuringSearch(t, present, seed)
		require.Equal(t, want, got, "seed %d", seed)
	}
}

// That release undid the writes of runs, so it shows that the property can fail.
func TestAKilledSearchOf40cd897cLosesContent(t *testing.T) {
	need.Full(t)
	losses := 0
	for seed := range uint64(12) {
		got, want := editDuringSearch(t, "40cd897c", seed)
		kept := strings.Join(slices.Collect(maps.Values(got)), "\n") + "\n"
		isLost := func(file string) bool { return !strings.Contains(kept, file[len("-rw-------"):]+"\n") }
		if slices.ContainsFunc(slices.Collect(maps.Values(want)), isLost) {
			losses++
		}
	}
	t.Logf("%d of 12 searches have lost content", losses)
	require.Positive(t, losses)
}

// Plain go test confirms the deadlock, and so never moves the file back.
func TestAFileThatATestMovesToItsTemporaryFolderIsNotDeleted(t *testing.T) {
	need.Compiler(t)
	p, temporary := newWriter(t, present), project{t: t, folder: t.TempDir()}
	t.Setenv("TMPDIR", temporary.folder)
	t.Setenv("STEPS", os.DevNull)
	t.Setenv("FIRST", "aside $SOURCE/key $TEMP/key")
	out := p.expect(exitcode.Failed, "test ./shop -v --run First --seed 1 --seeds 40 --for 1h --shrink 10m")
	require.Contains(t, out, "moving a file of yours")
	require.Contains(t, fmt.Sprint(p.contents(), temporary.contents()), "the only copy of key")
}

func TestWritesGoToACopyAndReportsNameTheModule(t *testing.T) {
	need.Compiler(t)
	p, temporary := project{t, t.TempDir(), commandOf(t, present)}, t.TempDir()
	p.copy(habits(), ".")
	p.write("files/.windtunnel-left/work.txt", "of an earlier release")
	before := p.contents()
	t.Setenv("TMPDIR", temporary)
	const search = "test --seeds 40 --parallel 2 --failures .failures" + bounds
	out := p.expect(exitcode.OK, search+" ./files --run Rewrites")
	require.Contains(t, out, "files/testdata/golden.txt, went to a private copy")
	require.NotContains(t, out, "one at a time")

	out = p.expect(exitcode.Failed, search+" ./files ./aside ./children ./sourcepath -v --min-searched 100")
	file := p.only("aside/.failures/*NamesItsFile*.json")
	for _, text := range []string{out, p.read(file), p.expect(exitcode.Failed, "test --replay", file)} {
		require.Contains(t, text, "aside/count.txt is lost")
		require.NotContains(t, text, "windtunnel-copy")
	}
	require.Equal(t, before, p.contents())
	left, err := os.ReadDir(temporary)
	require.NoError(t, err)
	require.Empty(t, left)
}
