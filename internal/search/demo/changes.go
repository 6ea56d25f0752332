package demo

import (
	"encoding/json"
	"fmt"
	"go/format"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// contextLines is the number of unchanged lines shown before and after changed lines.
const contextLines = 1

// change is a run of changed lines with their context.
type change struct {
	file  string // slash-separated, relative to the root
	line  int    // the number of lines[0] in the original file, from 1
	lines []diffLine
}

// diffLine is a line that was removed ('-'), added ('+') or kept (' ').
type diffLine struct {
	op   byte
	text string
}

// changesOf compares the files of a build overlay with the files that they replace.
func changesOf(root, overlay string) ([]change, error) {
	text, err := os.ReadFile(overlay)
	if err != nil {
		return nil, err
	}
	var files struct{ Replace map[string]string }
	if err := json.Unmarshal(text, &files); err != nil {
		return nil, fmt.Errorf("%s: %w", overlay, err)
	}
	var changes []change
	for _, path := range slices.Sorted(maps.Keys(files.Replace)) {
		before, err := codeLines(path)
		if err != nil {
			return nil, err
		}
		after, err := codeLines(files.Replace[path])
		if err != nil {
			return nil, err
		}
		name, err := filepath.Rel(root, path)
		if err != nil {
			return nil, err
		}
		changes = append(changes, hunks(filepath.ToSlash(name), diff(before, after))...)
	}
	return changes, nil
}

// codeLines returns the lines of a Go file, formatted: mutants do not indent their text.
func codeLines(path string) ([]string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	formatted, err := format.Source(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return strings.Split(string(formatted), "\n"), nil
}

// diff returns the shortest edit from one text to another. Lines that differ only in spaces are equal.
func diff(before, after []string) []diffLine {
	squeeze := func(lines []string) (squeezed []string) {
		for _, line := range lines {
			squeezed = append(squeezed, strings.Join(strings.Fields(line), " "))
		}
		return squeezed
	}
	a, b := squeeze(before), squeeze(after)
	common := make([][]int, len(a)+1) // the length of the longest common subsequence of a[i:] and b[j:]
	for i := range common {
		common[i] = make([]int, len(b)+1)
	}
	for i := range slices.Backward(a) {
		for j := range slices.Backward(b) {
			common[i][j] = max(common[i+1][j], common[i][j+1])
			if a[i] == b[j] {
				common[i][j] = common[i+1][j+1] + 1
			}
		}
	}
	var lines []diffLine
	for i, j := 0, 0; i < len(a) || j < len(b); {
		switch {
		case i < len(a) && j < len(b) && a[i] == b[j]:
			lines = append(lines, diffLine{' ', after[j]})
			i, j = i+1, j+1
		case j == len(b) || i < len(a) && common[i+1][j] >= common[i][j+1]:
			lines = append(lines, diffLine{'-', before[i]})
			i++
		default:
			lines = append(lines, diffLine{'+', after[j]})
			j++
		}
	}
	return lines
}

// hunks returns the changed lines of a file with their context. It leaves out changes of the imports, which follow from
// the other changes.
func hunks(file string, lines []diffLine) []change {
	code := 0
	if first := slices.Index(lines, diffLine{' ', "import ("}); first >= 0 {
		code = first + slices.Index(lines[first:], diffLine{' ', ")"})
	}
	isChanged := func(l diffLine) bool { return l.op != ' ' }
	var changes []change
	number, open := 1, false
	for i, l := range lines {
		around := lines[max(0, i-contextLines):min(len(lines), i+contextLines+1)]
		near := i > code && slices.ContainsFunc(around, isChanged)
		if near && !open {
			changes = append(changes, change{file: file, line: number})
		}
		if near {
			last := &changes[len(changes)-1]
			last.lines = append(last.lines, l)
		}
		open = near
		if l.op != '+' {
			number++
		}
	}
	return changes
}
