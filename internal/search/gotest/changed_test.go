package gotest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// changedModule is the path of the sample module. It equals windtunnel's own path, so that the sample can have a
// stand-in for sim/cluster.
const changedModule = "github.com/windtunnel/windtunnel"

var changedSources = map[string]string{
	"go.mod":                 "module " + changedModule + "\n\ngo 1.25\n",
	"cmd/app/main.go":        "package main",
	"sim/cluster/cluster.go": "package cluster",
	"shared/linked.go":       "package a",
	"a/a.go":                 "package a",
	"a/a_test.go":            "package a",
	"b/b_test.go":            `package b_test; import _ "` + changedModule + `/a"`,
	"cluster/x_test.go":      `package x; import _ "` + changedModule + `/sim/cluster"`,
	"embeds/x_test.go":       "package x\nimport _ \"embed\"\n//go:embed sub/*\nvar text string",
	"embeds/sub/page.md":     "",
	"execs/x_test.go":        `package x; import _ "os/exec"`,
	"reads/x_test.go":        `package x; const folder = "docs"`,
	"up/x_test.go":           `package x; const program = "../somewhere"`,
}

// changedTests are the sample's packages that have tests.
var changedTests = []string{"a", "b", "cluster", "embeds", "execs", "reads", "up"}

// commitSample returns a repository with changedSources. Its path has a symbolic link.
func commitSample(t *testing.T) (folder string, o overlay.Overlay, packages []Package) {
	need.Symlinks(t)
	folder = filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(t.TempDir(), folder))
	for name, text := range changedSources {
		require.NoError(t, os.MkdirAll(filepath.Join(folder, filepath.Dir(name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
	}
	require.NoError(t, os.Symlink("../shared/linked.go", filepath.Join(folder, "a/linked.go")))
	for _, args := range []string{"init", "config diff.relative true", "add .", "commit -m first"} {
		need.Git(t, folder, strings.Fields(args)...)
	}
	toolchain, err := overlay.FindToolchain(t.Context(), folder)
	require.NoError(t, err)
	o = overlay.Overlay{Toolchain: toolchain, File: filepath.Join(t.TempDir(), "overlay.json")}
	require.NoError(t, os.WriteFile(o.File, []byte("{}"), 0o600))
	for _, name := range changedTests {
		packages = append(packages, Package{Path: changedModule + "/" + name})
	}
	return folder, o, packages
}

// The table maps a changed file to the packages whose tests may use it, and so must be searched again.
func TestAFileIsRuledOutOnlyIfNoTestCanUseIt(t *testing.T) {
	folder, o, packages := commitSample(t)
	graph, err := listImports(t.Context(), o, folder, nil, packages)
	require.NoError(t, err)
	root, err := filepath.EvalSymlinks(folder)
	require.NoError(t, err)
	graph.readSources(root)
	all := strings.Join(changedTests, " ")
	for file, want := range map[string]string{
		"cmd/app/main.go":       "cluster execs up",
		"README.md":             "cluster execs up",
		"a/deleted.go":          "a b cluster execs up",
		"shared/linked.go":      "a b cluster execs up",
		"b/b_test.go":           "b cluster execs up",
		"b/fixtures/p/input.go": "b cluster execs up",
		"embeds/sub/deleted.md": "cluster embeds execs up",
		"docs/page.md":          "cluster execs reads up",
		"migrations/1.sql":      all,
		"scripts/setup":         all,
		"go.mod":                all,
	} {
		searched := slices.DeleteFunc(slices.Clone(changedTests), func(name string) bool {
			return !graph.inputsOf(changedModule + "/" + name).mayInclude(file)
		})
		require.Equal(t, want, strings.Join(searched, " "), file)
	}
}

func TestChangedSinceFindsChangesInOtherFolders(t *testing.T) {
	folder, o, packages := commitSample(t)
	changed := func(hasSetup bool) (names []string) {
		found, err := ChangedSince(t.Context(), o, filepath.Join(folder, "b"), "HEAD", nil, hasSetup, packages[:3])
		require.NoError(t, err)
		for _, p := range found {
			names = append(names, filepath.Base(p.Path))
		}
		return names
	}
	require.Empty(t, changed(true))

	require.NoError(t, os.WriteFile(filepath.Join(folder, "cmd/app/main.go"), []byte("package main // changed"), 0o600))
	require.Equal(t, []string{"cluster"}, changed(false))
	require.Equal(t, []string{"a", "b", "cluster"}, changed(true), "the setup command may run the program")

	require.NoError(t, os.RemoveAll(filepath.Join(folder, "a")))
	require.Equal(t, []string{"a", "b", "cluster"}, changed(false), "a package that does not build is not ruled out")
}
