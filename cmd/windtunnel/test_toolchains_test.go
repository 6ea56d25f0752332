package main

import (
	"cmp"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// These are the files of a sample module, example.com/hall, in which two guests race for a seat. Its test fails only if
// the calls of sync/atomic in racySeat are points at which the search can delay a goroutine.
const (
	racySeat = `package seat

import "sync/atomic"

func Take(taken *int32) bool {
	free := atomic.LoadInt32(taken) == 0
	atomic.StoreInt32(taken, 1)
	return free
}
`
	harmlessSeat = "package seat\n\nfunc Take(*int32) bool { return false }\n"
	seatTest     = `package seat_test

import (
	"testing"

	"example.com/hall/seat"
)

func TestOneGuest(t *testing.T) {
	taken, other := new(int32), make(chan bool)
	go func() { other <- seat.Take(taken) }()
	if first, second := seat.Take(taken), <-other; first && second {
		t.Fatal("the seat is taken twice")
	}
}
`
	hallModule   = "module example.com/hall\n\ngo 1.25\n"
	seatModule   = "module example.com/hall/seat\n\ngo 1.25\n"
	requiresSeat = hallModule + "require example.com/hall/seat v1.0.0\n"
	replacesSeat = requiresSeat + "replace example.com/hall/seat => ../seat\n"
)

// A sourceTree has the text of files by their paths. The text "-> target" makes a symbolic link.
type sourceTree map[string]string

// enterHall writes the module with seatTest and some more files, and changes to its folder.
func enterHall(t *testing.T, more sourceTree) {
	t.Helper()
	files := sourceTree{"go.mod": hallModule, "tests/seat_test.go": seatTest}
	maps.Copy(files, more)
	module := filepath.Join(t.TempDir(), "the hall")
	for name, text := range files {
		path := filepath.Join(module, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		if target, isLink := strings.CutPrefix(text, "-> "); isLink {
			require.NoError(t, os.Symlink(target, path))
		} else {
			require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		}
	}
	t.Chdir(module)
}

func findsTheSeatTakenTwice(t *testing.T, args ...string) (out string) {
	t.Helper()
	code, out := testCommandLine(t, append([]string{"test", "--seed=1", "--seeds=40", "--for=20m"}, args...)...)
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "the seat is taken twice")
	return out
}

func TestEachFileThatGoTestCompilesIsInstrumented(t *testing.T) {
	need.Nightly(t)
	for name, c := range map[string]struct {
		files                  sourceTree
		flags, folder, pattern string
	}{
		"tags": {flags: "-tags=racy", files: sourceTree{
			"seat/a.go": "//go:build racy\n" + racySeat, "seat/b.go": "//go:build !racy\n" + harmlessSeat,
		}},
		"output flags":   {flags: "-cover -coverpkg=all -json -trimpath", files: sourceTree{"seat/a.go": racySeat}},
		"linked module":  {folder: "../link", files: sourceTree{"seat/a.go": racySeat, "../link": "-> the hall"}},
		"linked package": {files: sourceTree{"../seat/a.go": racySeat, "seat": "-> ../seat"}},
		"hidden folder": {files: sourceTree{
			".gen/seat/a.go": racySeat, "tests/seat_test.go": strings.Replace(seatTest, "/seat", "/.gen/seat", 1),
		}},
		"named file": {pattern: "tests/seat_test.go", files: sourceTree{"seat/a.go": racySeat}},
		"replaced module": {flags: "-modfile=other.mod", files: sourceTree{
			"other.mod": replacesSeat, "../seat/go.mod": seatModule, "../seat/a.go": racySeat,
		}},
		"test in a replaced module": {pattern: "example.com/guests", files: sourceTree{
			"go.mod": replacesSeat + "require example.com/guests v1.0.0\n" +
				"replace example.com/guests => ../guests\n",
			"../guests/go.mod": "module example.com/guests\n\ngo 1.25\n", "../guests/a_test.go": seatTest,
			"../seat/go.mod": seatModule, "../seat/a.go": racySeat,
		}},
		"vendor folder of a workspace": {flags: "-mod=vendor", files: sourceTree{
			"go.mod": requiresSeat, "../go.work": "go 1.25\nuse \"./the hall\"\n",
			"../vendor/example.com/hall/seat/a.go": racySeat,
			"../vendor/modules.txt": "## workspace\n# example.com/hall/seat v1.0.0\n## explicit; go 1.25\n" +
				"example.com/hall/seat\n",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			enterHall(t, c.files)
			t.Chdir(filepath.Join(os.Getenv("PWD"), c.folder))
			t.Setenv("GOFLAGS", os.Getenv("GOFLAGS")+" "+c.flags)
			findsTheSeatTakenTwice(t, cmp.Or(c.pattern, "./..."), "--shrink=0")
		})
	}
}

func TestOverlayFromGoEnvIsSearchedCoveredAndConfirmed(t *testing.T) {
	need.Nightly(t) // It compiles the standard library once more.
	enterHall(t, sourceTree{
		"seat/a.go": harmlessSeat, "racy.txt": racySeat, "test.txt": seatTest,
		"own.json": `{"Replace": {"seat/a.go": "racy.txt", "seat/a_test.go": "test.txt"}}`,
		"env":      "GOFLAGS=-overlay=own.json " + os.Getenv("GOFLAGS") + "\n",
	})
	t.Setenv("GOENV", filepath.Join(os.Getenv("PWD"), "env"))
	t.Setenv("GOFLAGS", "")
	out := findsTheSeatTakenTwice(t, "./seat", "--coverprofile=cover.out")
	require.Contains(t, out, "atomic.StoreInt32(taken, 1)")
	require.Regexp(t, `plain go test, with .*ms at seat/a\.go:\d+`, out)
	requireSeatCovered(t)
}

func requireSeatCovered(t *testing.T) {
	t.Helper()
	profile, err := os.ReadFile("cover.out")
	require.NoError(t, err)
	require.Regexp(t, `seat/a\.go:\S+ 3 1\n`, string(profile), "the three statements of Take")
}

// replaysWithNewestGo requires that a package's only failure file was recorded with the newest Go, and that its replay
// fails with the message.
func replaysWithNewestGo(t *testing.T, folder, message string) {
	t.Helper()
	paths, err := filepath.Glob(folder + "/testdata/failures/*.json")
	require.NoError(t, err)
	require.Len(t, paths, 1)
	file, err := explore.ReadFile(paths[0])
	require.NoError(t, err)
	require.Equal(t, gotool.Newest(), file.Go)
	code, out := testCommandLine(t, "test", "--replay", paths[0])
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, message)
}

// The test turns off the confirmation with plain go test, for which each Go release would compile its standard library
// once more.
func TestASearchWorksWithEachSupportedGoRelease(t *testing.T) {
	need.Nightly(t) // It compiles the standard library once more.
	for _, release := range gotool.Releases() {
		t.Run(release, func(t *testing.T) {
			t.Setenv("GOTOOLCHAIN", release)
			enterHall(t, sourceTree{"seat/a.go": racySeat})
			findsTheSeatTakenTwice(t, "./tests", "--shrink=0")
			file, err := explore.ReadFile(onlyFailureFile(t, "tests/testdata/failures/*.json"))
			require.NoError(t, err)
			require.Equal(t, release, file.Go)
		})
	}
}

// The module uses a generic method, which only the newest Go compiles.
func TestASearchAcceptsTheSyntaxOfTheNewestGo(t *testing.T) {
	need.Full(t)
	t.Setenv("GOTOOLCHAIN", gotool.Newest())
	enterHall(t, sourceTree{
		"go.mod":    strings.Replace(hallModule, "1.25", strings.TrimPrefix(gotool.Newest(), "go"), 1),
		"seat/a.go": racySeat + "\ntype Row int\n\nfunc (r Row) As[T ~int]() T { return T(r) }\n",
	})
	out := findsTheSeatTakenTwice(t, "./...", "--coverprofile=cover.out")
	require.Regexp(t, `plain go test, with .*ms at seat/a\.go:\d+`, out)
	requireSeatCovered(t)
	replaysWithNewestGo(t, "tests", "the seat is taken twice")
}

// The command is built with a list of releases that ends before the installed Go. A toolchain that only reported a
// later version would get patches that do not fit its source.
func TestANewerGoIsTriedAfterASelfCheck(t *testing.T) {
	need.Full(t)
	need.Unix(t)
	t.Setenv("GOTOOLCHAIN", gotool.Newest())
	releases, err := filepath.Abs("../../internal/base/gotool/releases.go")
	require.NoError(t, err)
	source, err := os.ReadFile(releases)
	require.NoError(t, err)
	folder := t.TempDir()
	older, program := filepath.Join(folder, "releases.go"), filepath.Join(folder, "windtunnel")
	source = regexp.MustCompile(`\[\]string\{"go1.*?\}`).ReplaceAll(source, []byte(`[]string{"go1.25.0"}`))
	require.NoError(t, os.WriteFile(older, source, 0o600))
	overlay, err := gotool.WriteOverlay(map[string]string{releases: older}, folder)
	require.NoError(t, err)
	build := exec.CommandContext(t.Context(), "go", "build", "-overlay", overlay, "-o", program, ".")
	out, err := build.CombinedOutput()
	require.NoError(t, err, string(out))

	enterHall(t, sourceTree{"seat/a.go": racySeat})
	search := exec.CommandContext(t.Context(), program,
		"test", "--seed=1", "--seeds=40", "--for=20m", "--shrink=0", "./...")
	out, _ = search.CombinedOutput()
	require.Equal(t, exitcode.Failed, search.ProcessState.ExitCode(), string(out))
	require.Contains(t, string(out), "the seat is taken twice")
	require.Contains(t, string(out), "is newer than any Go that windtunnel was tested with; the self-check has passed")
}

func TestAClusterSearchWorksWithTheNewestGo(t *testing.T) {
	need.Full(t)
	inClusterModule(t)
	t.Setenv("GOTOOLCHAIN", gotool.Newest())
	code, out := testCommandLine(t, "test", ".", "--run=^TestCopiesLines", "--seed=1", "--seeds=30", "--for=20m",
		"--shrink=0")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "2 of 2 tests repeat exactly")
	require.Contains(t, out, "--- FAIL: example.com/store.TestCopiesLinesInOneOrder: ")
	replaysWithNewestGo(t, ".", "b has ")
}
