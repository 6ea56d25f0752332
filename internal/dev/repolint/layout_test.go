package repolint

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// maxCommandLines is the number of lines of source below cmd, without tests.
const maxCommandLines = 10_000

func TestCommandsOnlyParseFlagsAndPrint(t *testing.T) {
	lines := 0
	for _, s := range ours(t) {
		if strings.HasPrefix(s.name, "cmd/") && !s.test {
			lines += strings.Count(s.text, "\n")
		}
	}
	require.NotZero(t, lines)
	require.LessOrEqual(t, lines, maxCommandLines, "cmd has too many lines of source: move a library to internal")
}

func TestTheRootTestsOnlyTheReadme(t *testing.T) {
	for _, s := range ours(t) {
		if s.folder() == "." && s.test && s.name != "readme_test.go" {
			t.Errorf("%s: move it beside what it tests, or to internal/dev/e2e", s.name)
		}
	}
}

func TestTheRootCommentClassifiesEveryPublicPackage(t *testing.T) {
	text, err := os.ReadFile("doc.go")
	require.NoError(t, err)
	var listed []string
	for line := range strings.Lines(string(text)) {
		if patterns, isList := strings.CutPrefix(line, "//\t"); isList {
			listed = append(listed, strings.Fields(patterns)...)
		}
	}
	var public []string
	for _, s := range ours(t) {
		isInternal := slices.Contains(strings.Split(s.folder(), "/"), "internal")
		if !s.test && !isInternal && !s.overlaid() && s.folder() != "." && !slices.Contains(public, s.folder()) {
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
