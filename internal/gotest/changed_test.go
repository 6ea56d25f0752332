package gotest

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyPackagesThatNeedAChangedFileAreSearched(t *testing.T) {
	g := imports{folders: map[string]string{}, needs: map[string][]string{}}
	for _, p := range []listedPackage{
		{ImportPath: "m", Dir: "/m"},
		{ImportPath: "m/a", Dir: "/m/a"},
		{ImportPath: "m/b", Dir: "/m/b"},
		{ImportPath: "m/b [m/b.test]", Dir: "/m/b", ForTest: "m/b"},
		{ImportPath: "m/b_test [m/b.test]", Dir: "/m/b", ForTest: "m/b"},
		{ImportPath: "m/b.test", Dir: "/m/b", Deps: []string{"m/a", "m/b [m/b.test]", "m/b_test [m/b.test]", "os"}},
		{ImportPath: "m/a.test", Dir: "/m/a", Deps: []string{"m/a [m/a.test]", "os"}},
		{ImportPath: "os", Dir: "/go/src/os"},
	} {
		g.add(p)
	}
	for _, c := range []struct {
		file string
		a, b bool
	}{
		{"/m/a/a.go", true, true},
		{"/m/b/b.go", false, true},
		{"/m/b/b_test.go", false, true},
		{"/m/b/testdata/sub/input.txt", false, true},
		{"/m/README.md", false, false},
		{"/m/docs/page.md", false, false},
		{"/m/go.mod", true, true},
		{"/elsewhere/x.go", false, false},
	} {
		files := []string{filepath.FromSlash(c.file)}
		require.Equal(t, c.a, g.needsAny("m/a", files), "a, %s", c.file)
		require.Equal(t, c.b, g.needsAny("m/b", files), "b, %s", c.file)
	}
	require.False(t, g.needsAny("m/a", nil))
}
