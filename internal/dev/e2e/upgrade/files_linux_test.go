package upgrade

import (
	"fmt"
	"go/build"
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

// The paths of a generated test, relative to its package. The module is the folder backend of a repository.
var (
	userFiles = []string{
		"../.env", "notes.txt", "testdata/a.csv", "testdata/deep/b.csv", "../other/c.txt", "../../top.txt", "key",
		"../../../home/settings",
	}
	newFiles   = []string{"../.env.bak", "draft/d.txt", "testdata/e.csv"}
	otherPaths = []string{"testdata", "testdata/deep", "../other", "link", "link/c.txt", "$TEMP/f", "../../top.bak"}
	// These paths lead out of a private copy, the first only with plain go test.
	escapingPaths = []string{
		"$SOURCE/key", "$FIXED/key", "$FIXED/key.bak", "$FIXED/../..", "$HOME/settings", "$HOME/new", "$HOME",
	}
)

const shop = "repository/backend/shop/"

// drawScript returns a script for testdata/writer.
func drawScript(random *rand.Rand, paths []string) string {
	const operations = "write open rename aside link symlink chmod remove child-write child-rename c-write c-rename"
	var script strings.Builder
	pick := func(all []string) string { return all[random.IntN(len(all))] }
	for range 1 + random.IntN(8) {
		fmt.Fprintln(&script, pick(strings.Fields(operations)), pick(paths), pick(paths))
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

// newWriter returns a folder with a repository and a home folder. Every file that a script can name is in it.
func newWriter(t *testing.T, version string) project {
	need.CC(t)
	p := project{t, t.TempDir(), commandOf(t, version)}
	p.copy(filepath.Join("testdata", "writer"), shop+"..")
	p.write("repository/.git/HEAD", "ref: refs/heads/main\n")
	for _, name := range userFiles {
		p.write(shop+name, "the only copy of "+name)
		require.NoError(t, os.Chtimes(p.path(shop+name), time.Time{}, time.Now().Add(-time.Hour)))
	}
	require.NoError(t, os.Symlink(p.path(shop+"../other"), p.path(shop+"link")))
	return p
}

// homeOf returns the environment in which a writer has its own home folder, and the go command its usual caches.
func homeOf(p project) []string {
	cache, err := os.UserCacheDir()
	require.NoError(p.t, err)
	config, err := os.UserConfigDir()
	require.NoError(p.t, err)
	return []string{
		"HOME=" + p.path("home"), "XDG_CACHE_HOME=" + cache, "XDG_CONFIG_HOME=" + config,
		"GOPATH=" + build.Default.GOPATH, "FIXED=" + p.path(shop),
	}
}

// inModule returns the writer with its module as the working directory of commands. The test gets its environment.
func inModule(p project, variables ...string) project {
	for _, variable := range slices.Concat(homeOf(p), variables, []string{"STEPS=" + os.DevNull}) {
		name, value, _ := strings.Cut(variable, "=")
		p.t.Setenv(name, value)
	}
	return project{p.t, p.path(shop + ".."), p.command}
}

// searchAndKill calls edit whenever a test has made a step, and sends a signal to the search after some steps.
func (p project) searchAndKill(flags string, env []string, steps int, signal os.Signal, edit func(step int)) {
	path := filepath.Join(p.t.TempDir(), "steps")
	require.NoError(p.t, syscall.Mkfifo(path, 0o600))
	pipe, err := os.OpenFile(path, os.O_RDWR, 0)
	require.NoError(p.t, err)
	var printed strings.Builder
	search := exec.Command(p.command, strings.Fields("test ./shop --parallel 2 --failures .failures"+bounds+flags)...)
	search.Dir, search.Stdout, search.Stderr = p.path(shop+".."), &printed, &printed
	search.Env = slices.Concat(search.Environ(), homeOf(p), env, []string{"STEPS=" + path})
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
			require.True(p.t, step > 1 || strings.Contains(printed.String(), "it writes "), "no run: %s", &printed)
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
	paths := slices.Concat(userFiles[:len(userFiles)-1], newFiles, otherPaths)
	escaping := slices.Concat(escapingPaths, escapingPaths, userFiles, newFiles)
	env, flags := []string{"FIRST=" + drawScript(random, paths), "SECOND=" + drawScript(random, escaping)}, ""
	if seed%4 == 3 {
		flags = " --flaky " + []string{"TestFirst", "TestSecond"}[seed/4%2]
	}
	t.Log(seed, flags, env)
	edited, signal := slices.Concat(userFiles, newFiles), []os.Signal{os.Kill, os.Interrupt}[random.IntN(2)]
	p.searchAndKill(flags, env, 1+random.IntN(200), signal, func(step int) {
		if name := shop + edited[random.IntN(len(edited))]; random.IntN(8) == 0 {
			twin.write(name, fmt.Sprint("edit ", step))
			_ = os.MkdirAll(filepath.Dir(p.path(name)), 0o750) // The comparison shows what has failed.
			_ = os.WriteFile(p.path(name), fmt.Append(nil, "edit ", step), 0o600)
		}
	})
	return p.contents(), twin.contents()
}

func TestAKilledSearchChangesNoFileAndLosesNoEdit(t *testing.T) {
	need.Compiler(t)
	for seed := range need.AtFull[uint64](12, 150) {
		got, want := editDuringSearch(t, present, seed)
		require.Equal(t, want, got, "seed %d", seed)
	}
}

// That release let some tests write in place, so it shows that the property can fail.
func TestAKilledSearchOfce261851LosesContent(t *testing.T) {
	need.Full(t)
	losses := 0
	for seed := range uint64(12) {
		got, want := editDuringSearch(t, "ce261851", seed)
		kept := strings.Join(slices.Collect(maps.Values(got)), "\n") + "\n"
		isLost := func(file string) bool { return !strings.Contains(kept, file[len("-rw-------"):]+"\n") }
		if slices.ContainsFunc(slices.Collect(maps.Values(want)), isLost) {
			losses++
		}
	}
	t.Logf("%d of 12 searches have lost content", losses)
	require.Positive(t, losses)
}

func TestARunWithARefusalHasOnlyTheFailureThatCameBefore(t *testing.T) {
	need.Compiler(t)
	p := inModule(newWriter(t, present), "CORRECT=1", "FIRST=need $HOME/settings -", "SECOND=write $HOME/new -")
	out := p.expect(exitcode.NotStarted, "test ./shop --seeds 2"+bounds)
	require.Regexp(t, `not searched: \S+TestFirst: it writes \S+/home/settings, .*--in-place`, out)
	require.Regexp(t, `not searched: \S+TestSecond: it writes \S+/home/new`, out, "although it passes")
	require.NotContains(t, out, "after the write")

	t.Setenv("FIRST", "fail - -\nneed $HOME/settings -")
	require.Contains(t, p.expect(exitcode.NotStarted, "test ./shop --seeds 2"+bounds), "before the write")
}

func TestInPlaceNoRunFollowsADeadlockAndWhatItHasMovedIsKept(t *testing.T) {
	need.Compiler(t)
	temporary := project{t: t, folder: t.TempDir()}
	p := inModule(newWriter(t, present), "FIRST=aside $SOURCE/key $TEMP/key", "CORRECT=1", "TMPDIR="+temporary.folder)
	const search = "test ./shop --in-place --run First --parallel 2 --seeds 200 --failures .failures" + bounds
	before := p.contents()
	require.Contains(t, p.expect(exitcode.OK, search), "searched 1 of 1")
	require.Equal(t, before, p.contents())

	t.Setenv("CORRECT", "")
	require.Contains(t, p.expect(exitcode.Failed, search), "deadlock")
	require.Contains(t, fmt.Sprint(temporary.contents()), "the only copy of key")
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
	require.NotContains(t, out, "not searched:")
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
