package narrative

import (
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// This file finds, in the text of SQL statements, the columns that the message of a failure names. The result affects
// only what a report shows.

var (
	// listItem matches a text up to the next comma that is outside of a string.
	listItem = regexp.MustCompile(`(?:'[^']*'|[^,])+`)
	// itemColumn matches the column in an item (a comma-separated part of a statement). It skips the beginning of the
	// statement and the name of the table.
	itemColumn = regexp.MustCompile(`(?is)^\s*(?:update\s.*?\sset\s+|select\s+|insert\s[^(]*\()?(?:[^\s='(]+\.)?` +
		"[\"`]?" + `([\pL_][\pL\d_]*)`)
	// listEnds matches the item with the last column of a SELECT or an INSERT.
	listEnds = regexp.MustCompile(`(?i)^[^']*?(?:\sfrom\s|\)\s*(values)\s*\()`)
)

// maxNamedColumns is the number of columns that a shortened statement keeps, besides its first and last.
const maxNamedColumns = 3

// wordsOf returns the words of a message that may name tables or columns, in lower case.
func wordsOf(message string) []string { return namePattern.FindAllString(strings.ToLower(message), -1) }

// namedColumns splits a statement at its commas, and returns the indexes of the first items whose column is one of
// words.
func namedColumns(statement string, words []string) (items []string, named []int) {
	items = listItem.FindAllString(statement, -1)
	for i, item := range items {
		column := itemColumn.FindStringSubmatch(item)
		if column != nil && slices.Contains(words, strings.ToLower(column[1])) && len(named) < maxNamedColumns {
			named = append(named, i)
		}
	}
	return items, named
}

// shortened returns the statement and its result, shortened to fit a report's table. Both keep the SQL columns that the
// failure's message names, with their values.
func (s Statement) shortened() (text, result string) {
	if s.message == "" {
		return shorten(s.Text, maxStatementWidth), shorten(s.Result, maxResultWidth)
	}
	items, named := namedColumns(s.Text, wordsOf(s.message))
	cells, last := listItem.FindAllString(s.Result, -1), slices.IndexFunc(items, listEnds.MatchString)
	var namedCells []int
	switch {
	case last >= 0 && listEnds.FindStringSubmatch(items[last])[1] != "" && len(named) > 0:
		// In an INSERT, the item with the last column also has the first value, so value i is item last+i.
		for _, i := range slices.Clone(named) {
			named = append(named, last, last+i)
		}
	case last == len(cells)-1:
		namedCells = named
	}
	return shortenList(s.Text, named, maxStatementWidth), shortenList(s.Result, namedCells, maxResultWidth)
}

// shortenList reduces a comma-separated text that is wider than width to its first and last items, and the items whose
// indexes are in keep.
func shortenList(text string, keep []int, width int) string {
	items := listItem.FindAllString(text, -1)
	if len(keep) == 0 || len(items) < 3 || utf8.RuneCountInString(text) <= width {
		return shorten(text, width)
	}
	const gap = " …"
	var kept []string
	for i, item := range items {
		switch {
		case i == 0 || i == len(items)-1 || slices.Contains(keep, i):
			kept = append(kept, shorten(item, width*2/3))
		case kept[len(kept)-1] != gap:
			kept = append(kept, gap)
		}
	}
	return strings.Join(kept, ",")
}
