package settings

import (
	"fmt"
	"regexp"
	"strconv"
)

// Role says what a line has to do with a failure.
type Role string

// The roles.
const (
	Failing Role = "failing" // The line has noticed the failure, or has crashed.
	Racing  Role = "racing"  // A goroutine is delayed at the line, or the line has sent a conflicting SQL statement.
)

// MaxLines is the number of lines of one role that a failure file keeps.
const MaxLines = 6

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

var storedLine = regexp.MustCompile(`^(.+?\.go):(\d+) (\S*): (.*)$`)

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

func lineKey(role Role, index int) string { return fmt.Sprintf("%s line %d", role, index+1) }

func writeLines(lines []Line, put func(key, value string)) {
	counts := map[Role]int{}
	for _, l := range lines {
		put(lineKey(l.Role, counts[l.Role]), l.stored())
		counts[l.Role]++
	}
}

func readLines(config map[string]string) (lines []Line) {
	for _, role := range []Role{Failing, Racing} {
		for i := range MaxLines {
			if l, ok := parseLine(role, config[lineKey(role, i)]); ok {
				lines = append(lines, l)
			}
		}
	}
	return lines
}
