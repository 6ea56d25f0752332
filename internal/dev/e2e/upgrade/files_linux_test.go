package upgrade

import (
	"fmt"
	"go/build"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// A writer is a copy of testdata/writer, whose tests change files as a script in the environment (FIRST, SECOND) tells
// them. In a script, "write" writes a file, "need" also fails if that write fails, "aside" moves a file away until the
// test ends, and "fail" fails the test. $REAL is the user's home folder. Unless CORRECT is set, the tests then deadlock
// in some schedules. The writer's module is in the folder backend of a repository, and its tests are in the package
// shop.
const (
	repository = "work/repository/"
	shop       = repository + "backend/shop/"
)

// home is the home folder of a writer, relative to its package shop.
const home = "../../../../home"

// userFiles has the files of a writer, relative to its package shop.
var userFiles = []string{
	"../.env", "notes.txt", "testdata/a.csv", "testdata/deep/b.csv", "../other/c.txt", "../../top.txt",
	home + "/settings", home + "/a.csv", home + "/deep/b.csv", "key",
}

// A layout says how the repository of a writer lies among other folders.
type layout string

const (
	plain     layout = "plain"
	worktree  layout = "worktree"  // The repository is a linked worktree of work/main.
	submodule layout = "submodule" // The repository is a submodule of work.
	temporary layout = "temporary" // The root of the repository is TMPDIR.
)

// newWriter returns a folder with a repository and a home folder. Every file that a script can name is in it.
func newWriter(t *testing.T, version string, l layout) project {
	need.CC(t)
	p := project{t, t.TempDir(), commandOf(t, version)}
	git := func(folder, line string) { need.Git(t, p.path(folder), strings.Fields(line)...) }
	if l == worktree {
		git(".", "init --template= work/main")
		git("work/main", "commit --allow-empty -m first")
		git("work/main", "worktree add ../repository")
		p.write("work/main/a.csv", "the only copy in the main checkout")
	} else {
		git(".", "init --template= "+repository)
	}
	p.copy(filepath.Join("testdata", "writer"), shop+"..")
	for _, name := range userFiles {
		p.write(shop+name, "the only copy of "+name)
		require.NoError(t, os.Chtimes(p.path(shop+name), time.Time{}, time.Now().Add(-time.Hour)))
	}
	require.NoError(t, os.Symlink(p.path(shop+"../other"), p.path(shop+"link")))
	git(repository, "add top.txt")
	git(repository, "commit -m top")
	if l == submodule {
		git("work", "init --template=")
		git("work", "submodule add ./repository")
		git("work", "submodule absorbgitdirs")
	}
	return p
}

// contents returns the mode and the content of each file of a project.
func (p project) contents() map[string]string {
	return p.contentsExcept(func(string) bool { return false })
}

func (p project) contentsExcept(isIgnored func(name string) bool) map[string]string {
	files := map[string]string{}
	require.NoError(p.t, fs.WalkDir(os.DirFS(p.folder), ".", func(name string, entry fs.DirEntry, err error) error {
		require.NoError(p.t, err)
		if entry.Name() == ".failures" || isIgnored(name) {
			if entry.IsDir() {
				return fs.SkipDir
			}
			return nil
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

// homeOf returns the environment in which a writer has its own home folder, and the go command its usual caches.
func homeOf(p project) []string {
	cache, err := os.UserCacheDir()
	require.NoError(p.t, err)
	config, err := os.UserConfigDir()
	require.NoError(p.t, err)
	return []string{
		"HOME=" + p.path("home"), "XDG_CACHE_HOME=" + cache, "XDG_CONFIG_HOME=" + config,
		"GOPATH=" + build.Default.GOPATH, "FIXED=" + p.path(shop), "REAL=" + p.path("home"),
	}
}

// inModule returns the writer with its module as the working directory of commands. It also sets the writer's
// environment, with the given variables, for the rest of the test.
func inModule(p project, variables ...string) project {
	for _, variable := range slices.Concat(homeOf(p), variables, []string{"STEPS=" + os.DevNull}) {
		name, value, _ := strings.Cut(variable, "=")
		p.t.Setenv(name, value)
	}
	return project{p.t, p.path(shop + ".."), p.command}
}

// If windtunnel blocks a write to a file of the user, only a failure from before that write is reported.
func TestARunWithARefusalHasOnlyTheFailureThatCameBefore(t *testing.T) {
	need.Compiler(t)
	p := inModule(newWriter(t, current, plain), "CORRECT=1", "FIRST=need $REAL/settings -", "SECOND=write $REAL/new -")
	out := p.expect(exitcode.NotStarted, "test ./shop --seeds 2"+fixedFlags)
	require.Regexp(t, `not searched: \S+TestFirst: it writes \S+/home/settings at \S+go:\d+, .*--in-place`, out)
	require.Regexp(t, `not searched: \S+TestSecond: it writes \S+/home/new`, out, "a passing test is left out, too")
	require.NotContains(t, out, "after the write")

	t.Setenv("FIRST", "fail - -\nneed $REAL/settings -")
	require.Contains(t, p.expect(exitcode.NotStarted, "test ./shop --seeds 2"+fixedFlags), "before the write")
}

func TestAnInPlaceSearchStopsAfterADeadlockAndKeepsMovedFiles(t *testing.T) {
	need.Compiler(t)
	tmp := project{t: t, folder: t.TempDir()}
	p := inModule(newWriter(t, current, plain), "FIRST=aside $SOURCE/key $TEMP/key", "CORRECT=1", "TMPDIR="+tmp.folder)
	const search = "test ./shop --in-place --run First --parallel 2 --seeds 200 --failures .failures" + fixedFlags
	before := p.contents()
	require.Contains(t, p.expect(exitcode.OK, search), "searched 1 of 1")
	require.Equal(t, before, p.contents())

	t.Setenv("CORRECT", "")
	require.Contains(t, p.expect(exitcode.Failed, search), "deadlock")
	require.Contains(t, fmt.Sprint(tmp.contents()), "the only copy of key")
}

// Tests write to a private copy of their module, but reports and failure files show the paths of the original.
func TestWritesGoToACopyAndReportsNameTheModule(t *testing.T) {
	need.Compiler(t)
	p, tmp := project{t, t.TempDir(), commandOf(t, current)}, t.TempDir()
	p.copy(habitsModule(), ".")
	p.write("files/.windtunnel-left/work.txt", "of an earlier release")
	before := p.contents()
	t.Setenv("TMPDIR", tmp)
	const search = "test --seeds 40 --parallel 2 --failures .failures" + fixedFlags
	out := p.expect(exitcode.OK, search+" ./files --run Rewrites")
	require.Contains(t, out, "files/testdata/golden.txt, went to a private copy")
	require.NotContains(t, out, "one at a time")

	out = p.expect(exitcode.Failed, search+" ./files ./aside ./children ./sourcepath -v --min-searched 100")
	require.NotContains(t, out, "not searched:")
	file := p.onlyFile("aside/.failures/*NamesItsFile*.json")
	for _, text := range []string{out, p.read(file), p.expect(exitcode.Failed, "test --replay", file)} {
		require.Contains(t, text, "aside/count.txt is lost")
		require.NotContains(t, text, tmp, "the paths of the private copies must not be shown")
	}
	require.Equal(t, before, p.contents())
	left, err := os.ReadDir(tmp)
	require.NoError(t, err)
	require.Empty(t, left)
}
