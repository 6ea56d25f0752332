package evidence

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

var (
	position     = regexp.MustCompile(`(\S+\.go):(\d+)`)
	testFunction = regexp.MustCompile(`\bTest\w*$`)
)

// Lines returns the source lines that the key of a failure names, and the lines in more, with their functions and texts
// read from the module. The lines in more need only their positions set. For a violated invariant, Lines looks in
// folder, the package's folder, for the line that has the invariant's name. Lines outside the module are left out.
func Lines(f explore.FileFailure, module, folder string, more ...settings.Line) (lines []settings.Line) {
	if f.Invariant && !slices.ContainsFunc(more, func(l settings.Line) bool { return l.Role == settings.Failing }) {
		more = append(linesNaming(module, folder, f.Key), more...)
	}
	counts := map[settings.Role]int{}
	for _, l := range append(linesInKey(f), more...) {
		isAdded := func(other settings.Line) bool { return other.String() == l.String() }
		if counts[l.Role] == settings.MaxLines || slices.ContainsFunc(lines, isAdded) {
			continue
		}
		if read, exists := Read(module, l); exists {
			lines = append(lines, read)
			counts[l.Role]++
		}
	}
	return lines
}

// LinesOf returns the lines of a failure. For a file that has no recorded lines, as in early releases, it returns the
// positions in the failure's key.
func LinesOf(file explore.File) []settings.Line {
	if lines := settings.Read(file.Config).Lines; len(lines) > 0 {
		return lines
	}
	return linesInKey(file.Failure)
}

func linesInKey(f explore.FileFailure) (lines []settings.Line) {
	if f.Invariant {
		return nil
	}
	for _, parts := range position.FindAllStringSubmatch(f.Key, -1) {
		number, _ := strconv.Atoi(parts[2]) // The pattern matches only digits.
		lines = append(lines, settings.Line{Role: settings.Failing, File: parts[1], Number: number})
	}
	return lines
}

// linesNaming returns the line of a package that states the name of an invariant, if there is exactly one.
func linesNaming(module, folder, invariant string) []settings.Line {
	folder, err := filepath.Rel(module, folder)
	if err != nil {
		return nil
	}
	lines := slices.DeleteFunc(readFolder(module, filepath.ToSlash(folder)), func(l settings.Line) bool {
		return !strings.Contains(l.Text, strconv.Quote(invariant)) || strings.HasPrefix(l.Text, "//")
	})
	if len(lines) != 1 {
		return nil
	}
	lines[0].Role = settings.Failing
	return lines
}

// Read returns l with the function and the text that are now at its position. module is the module's folder.
func Read(module string, l settings.Line) (_ settings.Line, exists bool) {
	all := readLines(module, l.File)
	if l.Number < 1 || l.Number > len(all) {
		return l, false
	}
	l.Function, l.Text = all[l.Number-1].Function, all[l.Number-1].Text
	return l, true
}

// Find returns where a recorded line is now. module is the module's folder. The line may have moved within its
// function, or to another file of its package, and its function may have been renamed.
func Find(module string, l settings.Line) (now settings.Line, ok bool) {
	if there, exists := Read(module, l); l.Text == "" || exists && there == l {
		return l, exists
	}
	return among(l, readFolder(module, filepath.ToSlash(filepath.Dir(l.File))))
}

// among finds the recorded line l among all, the current lines of its package.
func among(l settings.Line, all []settings.Line) (now settings.Line, ok bool) {
	hasFunction := slices.ContainsFunc(all, func(other settings.Line) bool { return other.Function == l.Function })
	equal := slices.DeleteFunc(slices.Clone(all), func(other settings.Line) bool { return other.Text != l.Text })
	inFunction := slices.DeleteFunc(slices.Clone(equal), func(o settings.Line) bool { return o.Function != l.Function })
	switch {
	case len(inFunction) > 0:
		now = slices.MinFunc(inFunction, func(a, b settings.Line) int { return distance(l, a) - distance(l, b) })
	// The only match is in another test, so it is a duplicate and not the moved line.
	case len(equal) == 1 && hasFunction && testFunction.MatchString(equal[0].Function):
		return l, false
	// Trust a match in another function only if the old function is gone, or a string literal makes the line
	// distinctive.
	case len(equal) == 1 && (!hasFunction || strings.Contains(l.Text, `"`)):
		now = equal[0]
	default:
		return l, false
	}
	now.Role = l.Role
	return now, true
}

// distance returns how many lines apart two lines are. A line in another file counts as very far away.
func distance(l, other settings.Line) int {
	const otherFile = 1 << 20
	distance := max(l.Number-other.Number, other.Number-l.Number)
	if other.File != l.File {
		return distance + otherFile
	}
	return distance
}

// MoveKey returns the key of a failure with its positions, such as "a.go:7", replaced by their values in a map.
func MoveKey(key string, positions map[string]string) string {
	return position.ReplaceAllStringFunc(key, func(at string) string { return cmp.Or(positions[at], at) })
}
