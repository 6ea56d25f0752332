package repolint

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// maxCommandLines is the maximum number of lines of source below cmd, without tests.
const maxCommandLines = 10_000

func TestCommandsOnlyParseFlagsAndPrint(t *testing.T) {
	lines := 0
	for _, s := range moduleSources(t) {
		if strings.HasPrefix(s.name, "cmd/") && !s.test {
			lines += strings.Count(s.text, "\n")
		}
	}
	require.NotZero(t, lines)
	require.LessOrEqual(t, lines, maxCommandLines, "cmd has too many lines of source: move a library to internal")
}

func TestTheRootFolderHasOnlyReadmeAndExampleTests(t *testing.T) {
	for _, s := range moduleSources(t) {
		if s.folder() == "." && s.test && s.name != "readme_test.go" && s.name != "example_test.go" {
			t.Errorf("%s: move it beside what it tests, or to internal/dev/e2e", s.name)
		}
	}
}

// listedPackages returns the patterns of packages in doc.go: the supported API, and the rest.
func listedPackages(t *testing.T) (supported, own []string) {
	text, err := os.ReadFile("doc.go")
	require.NoError(t, err)
	patterns := func(section string) (listed []string) {
		for line := range strings.Lines(section) {
			if list, isList := strings.CutPrefix(line, "//\t"); isList {
				listed = append(listed, strings.Fields(list)...)
			}
		}
		return listed
	}
	first, second, found := strings.Cut(string(text), "// # For windtunnel's own use")
	require.True(t, found)
	return patterns(first), patterns(second)
}

// public reports whether the file is a part of a package that is not internal.
func (s source) public() bool {
	return !s.test && !s.isStdOverlay() && !slices.Contains(strings.Split(s.folder(), "/"), "internal")
}

func TestTheRootCommentClassifiesEveryPublicPackage(t *testing.T) {
	listed := slices.Concat(listedPackages(t))
	var public []string
	for _, s := range moduleSources(t) {
		if s.public() && s.folder() != "." && !slices.Contains(public, s.folder()) {
			public = append(public, s.folder())
		}
	}
	times := map[string]int{}
	for _, pattern := range listed {
		isOther := func(p string) bool { return !matchesAny([]string{pattern}, p) }
		matched := slices.DeleteFunc(slices.Clone(public), isOther)
		require.NotEmpty(t, matched, "doc.go lists %s, which is no public package", pattern)
		for _, p := range matched {
			times[p]++
		}
	}
	for _, p := range public {
		if times[p] != 1 {
			t.Errorf("doc.go lists %s %d times: say once whether it is supported API, or make it internal", p, times[p])
		}
	}
}
