package evidence

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// Role says what a line has to do with a failure.
type Role string

// The roles.
const (
	Failing Role = "failing" // The line has noticed the failure, or has crashed.
	Racing  Role = "racing"  // A goroutine is delayed at the line, or it has sent one of the statements that conflict.
)

// maxLines is the number of lines of one role that a file keeps.
const maxLines = 6

// Line is a line of a module's source. Its function and text identify it after an edit; they are empty if only its
// position is known.
type Line struct {
	Role     Role
	File     string // relative to the module, with slashes
	Number   int
	Function string
	Text     string
}

// String returns the position of the line.
func (l Line) String() string { return fmt.Sprintf("%s:%d", l.File, l.Number) }

var (
	position     = regexp.MustCompile(`(\S+\.go):(\d+)`)
	testFunction = regexp.MustCompile(`\bTest\w*$`)
	storedLine   = regexp.MustCompile(`^(.+?\.go):(\d+) (\S*): (.*)$`)
)

// stored returns the line as a failure file has it.
func (l Line) stored() string { return fmt.Sprintf("%v %s: %s", l, l.Function, l.Text) }

func parseLine(role Role, stored string) (_ Line, ok bool) {
	parts := storedLine.FindStringSubmatch(stored)
	if parts == nil {
		return Line{}, false
	}
	number, _ := strconv.Atoi(parts[2]) // The pattern matches only digits.
	return Line{role, parts[1], number, parts[3], parts[4]}, true
}

func lineSetting(role Role, index int) string { return fmt.Sprintf("%s line %d", role, index+1) }

// AddLines returns a failure file with the lines that its key names, and with more lines, of which the positions are
// enough. Those that are no part of the module in a folder are left out.
func AddLines(file explore.File, module string, more ...Line) explore.File {
	var added []Line
	counts := map[Role]int{}
	for _, l := range append(linesInKey(file.Failure), more...) {
		isAdded := func(other Line) bool { return other.String() == l.String() }
		if counts[l.Role] == maxLines || slices.ContainsFunc(added, isAdded) {
			continue
		}
		all := readLines(module, l.File)
		if l.Number < 1 || l.Number > len(all) {
			continue
		}
		file = withSetting(file, lineSetting(l.Role, counts[l.Role]), all[l.Number-1].stored())
		added = append(added, l)
		counts[l.Role]++
	}
	return file
}

// LinesOf returns the lines of a failure. A file of a released version has only the positions in its key.
func LinesOf(file explore.File) (lines []Line) {
	for _, role := range []Role{Failing, Racing} {
		for i := range maxLines {
			if l, ok := parseLine(role, file.Config[lineSetting(role, i)]); ok {
				lines = append(lines, l)
			}
		}
	}
	if len(lines) == 0 {
		return linesInKey(file.Failure)
	}
	return lines
}

func linesInKey(f explore.FileFailure) (lines []Line) {
	if f.Invariant {
		return nil
	}
	for _, parts := range position.FindAllStringSubmatch(f.Key, -1) {
		number, _ := strconv.Atoi(parts[2]) // The pattern matches only digits.
		lines = append(lines, Line{Role: Failing, File: parts[1], Number: number})
	}
	return lines
}

// Naming returns the line of a package that states the name of an invariant, if there is exactly one.
func Naming(module, folder, invariant string) []Line {
	folder, err := filepath.Rel(module, folder)
	if err != nil {
		return nil
	}
	lines := slices.DeleteFunc(readFolder(module, filepath.ToSlash(folder)), func(l Line) bool {
		return !strings.Contains(l.Text, strconv.Quote(invariant)) || strings.HasPrefix(l.Text, "//")
	})
	if len(lines) != 1 {
		return nil
	}
	lines[0].Role = Failing
	return lines
}

// Read returns the line with the function and text that its position has in the module in a folder, if it exists.
func (l Line) Read(module string) Line {
	if all := readLines(module, l.File); l.Number >= 1 && l.Number <= len(all) {
		l.Function, l.Text = all[l.Number-1].Function, all[l.Number-1].Text
	}
	return l
}

// Find returns where the line is now in the module in a folder. It may have moved within its function, or to another
// file of its package, and its function may have been renamed.
func (l Line) Find(module string) (now Line, ok bool) {
	if l.Text == "" {
		return l, l.Number >= 1 && l.Number <= len(readLines(module, l.File))
	}
	return l.among(readFolder(module, filepath.ToSlash(filepath.Dir(l.File))))
}

// among returns the line of a package that the line has become.
func (l Line) among(all []Line) (now Line, ok bool) {
	hasFunction := slices.ContainsFunc(all, func(other Line) bool { return other.Function == l.Function })
	equal := slices.DeleteFunc(slices.Clone(all), func(other Line) bool { return other.Text != l.Text })
	inFunction := slices.DeleteFunc(slices.Clone(equal), func(other Line) bool { return other.Function != l.Function })
	switch {
	case len(inFunction) > 0:
		now = slices.MinFunc(inFunction, func(a, b Line) int { return cmp.Compare(l.distance(a), l.distance(b)) })
	case len(equal) == 1 && hasFunction && testFunction.MatchString(equal[0].Function): // Another test has a copy.
		return l, false
	case len(equal) == 1 && (!hasFunction || strings.Contains(l.Text, `"`)): // Other lines are too common to tell.
		now = equal[0]
	default:
		return l, false
	}
	now.Role = l.Role
	return now, true
}

func (l Line) distance(other Line) int {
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
