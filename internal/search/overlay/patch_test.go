package overlay

import (
	"encoding/json"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
)

func TestPatchReplacesWholeLines(t *testing.T) {
	edits, err := parsePatch("# why\n--- a/b.go\n first\n-second\n+2nd\n+more\n--- c.go 2\n-x\n+y\n")
	require.NoError(t, err)
	require.Equal(t, []edit{
		{file: "a/b.go", old: "first\nsecond\n", new: "first\n2nd\nmore\n", times: 1},
		{file: "c.go", old: "x\n", new: "y\n", times: 2},
	}, edits)

	text, err := edits[0].apply([]byte("zero\nfirst\nsecond\nthird\n"))
	require.NoError(t, err)
	require.Equal(t, "zero\nfirst\n2nd\nmore\nthird\n", string(text))
	_, err = edits[0].apply([]byte("the first\nsecond\n"))
	require.EqualError(t, err, `a/b.go: the lines that begin with "first" are there 0 times, expected 1`)
	_, err = edits[1].apply([]byte("x\n"))
	require.ErrorContains(t, err, "1 times, expected 2")
}

func TestPatchMayHaveWindowsLineEndings(t *testing.T) {
	edits, err := parsePatch("--- c.go\r\n-x\r\n+y\r\n\r\n")
	require.NoError(t, err)
	require.Equal(t, []edit{{file: "c.go", old: "x\n", new: "y\n", times: 1}}, edits)
}

func TestPatchErrorsNameTheLine(t *testing.T) {
	for text, problem := range map[string]string{
		" x\n":                    "line 1: no file is named before it",
		"--- a.go\n*x\n":          `line 2 begins with '*'`,
		"--- a.go many\n":         "line 1: strconv.Atoi",
		"--- \n":                  "line 1: no file",
		"--- a.go from 26\n":      `line 1: "26" is not a release such as 1.26`,
		"--- a.go 2 after 1.26\n": `line 1: "after", must be from or until`,
	} {
		_, err := parsePatch(text)
		require.ErrorContains(t, err, problem)
	}
}

func TestPatchesNameTheReleasesThatTheyAreFor(t *testing.T) {
	edits, err := parsePatch("--- a.go until 1.25\n-x\n+old\n--- a.go 2 from 1.26 until 1.27\n-x\n+new\n")
	require.NoError(t, err)
	for version, applied := range map[string][2]bool{
		"go1.25.5": {true, false}, "go1.26rc1": {false, true}, "go1.27.3-X:jsonv2": {false, true},
		"go1.28": {false, false}, "devel go1.25-3ab9f0c": {true, false}, "devel": {false, false},
	} {
		require.Equal(t, applied, [2]bool{
			edits[0].appliesTo(release(version)), edits[1].appliesTo(release(version)),
		}, version)
	}
}

// A new release of Go may change lines that a patch replaces. This test then names them at once, whereas the end-to-end
// tests of `windtunnel test` take minutes.
func TestPatchesFitTheToolchain(t *testing.T) {
	toolchain, err := FindToolchain(t.Context(), "testdata/programs")
	require.NoError(t, err)
	cache := t.TempDir()
	o, err := Prepare(toolchain, cache)
	require.NoError(t, err)
	require.True(t, o.Fresh)
	text, err := os.ReadFile(o.File)
	require.NoError(t, err)
	var list struct{ Replace map[string]string }
	require.NoError(t, json.Unmarshal(text, &list))
	require.Greater(t, len(list.Replace), 30)
	for original, changed := range list.Replace {
		require.True(t, strings.HasPrefix(original, o.Toolchain.Root), original)
		if strings.HasSuffix(changed, ".go") {
			_, err := parser.ParseFile(token.NewFileSet(), changed, nil, parser.SkipObjectResolution)
			require.NoError(t, err)
		}
	}
	o, err = Prepare(toolchain, cache)
	require.NoError(t, err)
	require.False(t, o.Fresh, "the second call finds the files of the first")
}

func TestUnsupportedToolchainsAreRefusedWithTheReason(t *testing.T) {
	_, err := patched(fstest.MapFS{}, 26, overlayFolders("linux", false))
	require.ErrorContains(t, err, "open ")
	root := t.TempDir()
	_, err = Prepare(Toolchain{Root: root, Version: "go1.26.99", OS: "linux", Arch: "amd64"}, t.TempDir())
	require.ErrorContains(t, err, "go1.26.99 is not supported: open ")
	only := " is not supported, only " + gotool.ReleaseNames()
	_, err = Prepare(Toolchain{Root: root, Version: "go1.99", OS: "linux", Arch: "amd64"}, t.TempDir())
	require.ErrorContains(t, err, "go1.99 is not supported: open ", "a newer release is tried")
	require.ErrorContains(t, err, "; upgrade windtunnel, or set GOTOOLCHAIN=go1.")
	_, err = Prepare(Toolchain{Root: root, Version: "go1.26", OS: "plan9", Arch: "386"}, t.TempDir())
	require.EqualError(t, err, "plan9/386 is not supported, only Linux, macOS and Windows on amd64 and arm64")
	_, err = Prepare(Toolchain{Root: root, Version: "go1.24.9", OS: "linux", Arch: "amd64"}, t.TempDir())
	require.EqualError(t, err, "go1.24.9"+only+": "+gotool.Remedy("go1.24.9"))
}

// Go accepts no overlay for files in the module cache, where it keeps the toolchains that it downloads.
func TestDownloadedToolchainsAreCopied(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("paths of Linux")
	}
	modules, cache := t.TempDir(), t.TempDir()
	root := filepath.Join(modules, "golang.org", "toolchain@v0.0.1")
	require.NoError(t, os.MkdirAll(filepath.Join(root, "bin"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(root, "bin", "go"), []byte("tool"), 0o755))
	moved, err := Toolchain{Root: root, Version: "go1.26.8", Modules: modules}.outsideModuleCache(cache)
	require.NoError(t, err)
	require.True(t, strings.HasPrefix(moved.Root, cache), moved.Root)
	text, err := os.ReadFile(filepath.Join(moved.Root, "bin", "go"))
	require.NoError(t, err)
	require.Equal(t, "tool", string(text))
}
