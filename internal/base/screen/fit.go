package screen

import (
	"slices"
	"strings"
)

// Fold breaks a line at spaces into lines of at most width characters, and indents the later ones. A word that is
// longer than a line is split.
func Fold(line string, width int) (lines []string) {
	rest := []rune(line)
	margin := min(len(line)-len(strings.TrimLeft(line, " ")), width/4)
	indent := strings.Repeat(" ", margin+4)
	for len(rest) > width {
		at := width
		for i, r := range slices.Backward(rest[:width+1]) {
			if r == ' ' && i > width/3 {
				at = i
				break
			}
		}
		for i := at; i > width*2/3; i-- { // Prefer two spaces, which separate the cells of a table.
			if rest[i] == ' ' && rest[i-1] == ' ' {
				at = i
				break
			}
		}
		lines = append(lines, strings.TrimRight(string(rest[:at]), " "))
		rest = []rune(indent + strings.TrimLeft(string(rest[at:]), " "))
	}
	return append(lines, string(rest))
}
