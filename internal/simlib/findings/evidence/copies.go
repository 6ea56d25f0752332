package evidence

import (
	"maps"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

// CopiesOf returns the data that distinguishes the source line at which a run has failed, lines[0], from identical
// lines ("copies") in the same function: their number, and the code that precedes the failing line.
func CopiesOf(module string, lines []settings.Line) settings.Copies {
	if len(lines) == 0 || lines[0].Role != settings.Failing {
		return settings.Copies{}
	}
	before := codeBeforeCopies(module, lines[0])
	if len(before) < 2 {
		return settings.Copies{}
	}
	return settings.Copies{Count: len(before), After: before[lines[0].Number]}
}

// IsOtherCopy reports whether found, the line that a search for a recorded line has returned after an edit, is only a
// duplicate of the recorded line, which itself is gone. That is so if the function has fewer identical lines than were
// recorded, and none of them follows the code in recorded.After.
func IsOtherCopy(module string, found settings.Line, recorded settings.Copies) bool {
	before := slices.Collect(maps.Values(codeBeforeCopies(module, found)))
	return len(before) < recorded.Count && !slices.Contains(before, recorded.After)
}

// codeBeforeCopies returns the preceding line of code for each copy of a line in its function, by the copy's line
// number.
func codeBeforeCopies(module string, l settings.Line) map[int]string {
	before, previous := map[int]string{}, ""
	for _, other := range readLines(module, l.File) {
		if other.Function == l.Function && other.Text == l.Text {
			before[other.Number] = previous
		}
		if other.Text != "" && !strings.HasPrefix(other.Text, "//") {
			previous = other.Text
		}
	}
	return before
}
