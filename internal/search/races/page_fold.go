package races

import (
	"regexp"
	"slices"
	"strings"
)

// An ORM sends many statements, and names every column in each. The HTML report of a race folds (collapses) them, so
// that the two racing statements are on the first screen. Nothing is left out: a click expands what is folded.

// pageSection is some consecutive statements.
type pageSection struct {
	Events   []pageEvent
	IsFolded bool
}

// foldEvents folds the stretches before, between and after the racing statements, unless they are short.
func foldEvents(events []pageEvent) (sections []pageSection) {
	const maxOpen = 2
	races := func(e pageEvent) bool { return e.Races }
	if !slices.ContainsFunc(events, races) {
		return []pageSection{{Events: events}}
	}
	for len(events) > 0 {
		length := slices.IndexFunc(events, races)
		if length < 0 {
			length = len(events)
		}
		length = max(length, 1)
		sections, events = append(sections, pageSection{events[:length], length > maxOpen}), events[length:]
	}
	return sections
}

var columnList = regexp.MustCompile(`(?i)^(SELECT) .{40,}? (FROM) `)

// abbreviate returns a long text without its list of columns and its middle. It is empty if the text is short.
func abbreviate(text string) string {
	const head, tail, maxLines = 70, 60, 3
	if len([]rune(text)) <= head+tail && strings.Count(text, "\n") < maxLines {
		return ""
	}
	short := []rune(columnList.ReplaceAllString(strings.Join(strings.Fields(text), " "), "$1 … $2 "))
	if len(short) <= head+tail {
		return string(short)
	}
	return string(short[:head]) + " … " + string(short[len(short)-tail:])
}
