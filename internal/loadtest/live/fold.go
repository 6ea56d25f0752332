package live

import (
	"os"
	"strings"

	"golang.org/x/term"
)

// Width returns the number of columns of a terminal, or 0 if the file is nil, is not a terminal, or has no size.
func Width(file *os.File) int {
	if file == nil {
		return 0
	}
	width, _, _ := term.GetSize(int(file.Fd())) //nolint:gosec // a file descriptor is small
	return max(width, 0)
}

// Fold wraps the lines of a text that are wider than a terminal, because the terminal would break them within words and
// numbers. Continuation lines are indented. A word that is too long, such as a URL, stays whole. Nothing changes for a
// width of 0.
func Fold(text string, width int) string {
	if width < minWidth {
		return text
	}
	var out strings.Builder
	for line := range strings.Lines(text) {
		margin := min(len(line)-len(strings.TrimLeft(line, " ")), 4)
		for indent := strings.Repeat(" ", margin+4); displayWidth(strings.TrimSuffix(line, "\n")) > width; {
			at := breakAt(line, width, len(indent))
			if at < 0 {
				break
			}
			out.WriteString(strings.TrimRight(line[:at], " ") + "\n")
			line = indent + strings.TrimLeft(line[at:], " ")
		}
		out.WriteString(line)
	}
	return out.String()
}

// breakAt returns the index of the space at which to break a line, or -1. It prefers a gap of two spaces, which
// separates the cells of a table, unless that leaves most of the line empty.
func breakAt(line string, width, indent int) int {
	begin := len(line) - len(strings.TrimLeft(line, " "))
	fits := cut(line, width+1)
	if gap := strings.LastIndex(fits, "  "); gap > begin && displayWidth(fits[:gap]) > width/2 {
		return gap
	}
	if space := strings.LastIndexByte(fits, ' '); space > max(begin, indent) {
		return space
	}
	if next := strings.IndexByte(line[len(fits):], ' '); next >= 0 {
		return len(fits) + next
	}
	return -1
}
