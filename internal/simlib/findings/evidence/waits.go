package evidence

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

// A Snapshot has the code that the tests of a package can run in one version of their module, by folder and function.
// Declarations outside of functions have the empty name.
type Snapshot map[[2]string][]string

// SnapshotOf returns the code of the tests in a folder of a module, and of the packages of the module that they import.
func SnapshotOf(module, folder string) Snapshot {
	tests, s := parseTests(module, folder), Snapshot{}
	for _, files := range append(findHelpers(module, folder, tests), helperFiles{testSyntax: tests}) {
		for _, name := range slices.Sorted(maps.Keys(files.sources)) {
			for _, l := range linesOf(name, string(files.sources[name])) {
				key := [2]string{path.Dir(name), l.Function}
				s[key] = append(s[key], codeOf(l.Text))
			}
		}
	}
	return s
}

// codeOf returns a line in a normalized form, without its comments.
func codeOf(line string) string {
	shape, names := shapeOf(line)
	return strings.TrimSpace(shape + " " + strings.Join(names, " "))
}

// timing matches a line, as codeOf returns it, that may decide how long a function waits.
var timing = regexp.MustCompile(`(?i)^for|time|sleep|deadline|tick|delay|interval|duration|second|backoff|retr`)

// HasSameWait reports whether the wait at line l is unchanged since an earlier snapshot. l is a line of the current
// code that waits, or calls something that waits. Its function must have had the same line, and no other line may have
// moved across it. The lines of that function that concern time must be the same, and the package-level declarations
// that concern time must still exist.
func (now Snapshot) HasSameWait(before Snapshot, l settings.Line) bool {
	folder, code := path.Dir(l.File), codeOf(l.Text)
	old, present := before[[2]string{folder, l.Function}], now[[2]string{folder, l.Function}]
	outline := func(lines []string) []string {
		return slices.DeleteFunc(slices.Clone(lines), func(line string) bool {
			return !timing.MatchString(line) && line != code
		})
	}
	if !slices.Contains(old, code) || !slices.Equal(outline(old), outline(present)) {
		return false
	}
	// A line that has moved from after the wait to before it, or back, has another meaning.
	precedes := func(lines []string, line string) bool { return slices.Index(lines, line) < slices.Index(lines, code) }
	if slices.ContainsFunc(old, func(line string) bool {
		return len(line) > 2 && slices.Contains(present, line) && precedes(old, line) != precedes(present, line)
	}) {
		return false
	}
	return !slices.ContainsFunc(before[[2]string{folder, ""}], func(line string) bool {
		return timing.MatchString(line) && !slices.Contains(now[[2]string{folder, ""}], line)
	})
}
