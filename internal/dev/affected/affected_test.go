package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// readsAll, the package whose tests read every file, is affected by any change.
func TestAChangedFileAffectsThePackagesThatDependOnIt(t *testing.T) {
	const manual = "./internal/dev/e2e/manual"
	all := map[string]unit{
		"./a": {}, "./b": {deps: []string{"./a"}}, "./c": {testImports: []string{"./b"}},
		"./cmd/windtunnel": {deps: []string{"./c"}}, manual: {testSource: `read("../../docs/x.md")`}, readsAll: {},
	}
	for file, want := range map[string][]string{
		"a/a.go":           {"./a", "./b", "./c"},
		"a/embedded/x.css": {"./a", "./b", "./c"},
		"a/a_test.go":      {"./a"},
		"c/c.go":           {"./c", "./cmd/windtunnel", manual},
		"docs/y.md":        {manual},
		"LICENSE":          nil,
		"go.sum":           {"./a", "./b", "./c", "./cmd/windtunnel", manual},
	} {
		require.Equal(t, append(want, readsAll), affected(all, []string{file}), file)
	}
	require.Empty(t, affected(all, nil))
}

// The map builds lists the packages that tests compile without importing them.
func TestThePackagesListedInBuildsExist(t *testing.T) {
	for tests, built := range builds {
		for _, name := range append([]string{tests, readsAll}, built...) {
			require.DirExists(t, "../../../"+name)
		}
	}
}
