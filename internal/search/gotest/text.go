package gotest

import (
	"regexp"
	"strings"
)

// Clip returns the first lines of a text.
func Clip(text string, lines int) string {
	all := strings.Split(text, "\n")
	if len(all) > lines {
		return strings.Join(all[:lines], "\n") + "\n..."
	}
	return text
}

// LastLines returns the last lines of a text.
func LastLines(text string, lines int) string {
	all := strings.Split(strings.TrimRight(text, "\n"), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

var colorCode = regexp.MustCompile("\x1b\\[[0-9;]*m")

// WithoutColors returns the output of a program without the codes that color it in a terminal.
func WithoutColors(output string) string { return colorCode.ReplaceAllString(output, "") }
