package datafile

import (
	"slices"
	"strings"
)

// splitTitleRow finds the title row, which has the names of the columns. It returns the names and the positions of
// their values, and the rows below the title row. If the user has named the columns, the file needs no title row.
func splitTitleRow(all []row, named []string) (l layout, below []row, err error) {
	if len(all) == 0 {
		return l, nil, errorAt(0, "it has only empty rows")
	}
	if len(named) > 0 {
		l.columns = named
		return l, all[titleRow(all, named)+1:], nil // skip the title row, if the file has one
	}
	notes, certain := notesAbove(all) // the number of rows above the title row
	if !certain {
		return l, nil, errorAt(all[0].line, "it does not name every column. The names seem to be in line %d: remove "+
			"what is above, or give the names as columns", all[notes].line)
	}
	all = all[notes:]
	first := all[0]
	width := len(first.values)
	for width > 1 && strings.TrimSpace(first.values[width-1]) == "" && emptyFrom(all, width-1) {
		width--
	}
	columns := make([]string, width)
	for i := range columns {
		columns[i] = strings.TrimSpace(first.values[i])
		if columns[i] == "" && !emptyColumn(all, i) {
			return l, nil, errorAt(first.line, "column %d has no name: the first row must name every column; for a "+
				"file without such a row, give the names as columns", i+1)
		}
	}
	l.hasTitles, l.width = true, width
	for i, name := range columns {
		if name != "" {
			l.columns, l.valueIndexes = append(l.columns, name), append(l.valueIndexes, i)
		}
	}
	return l, all[1:], nil
}

// titleRow returns the row that has the names of the columns, or -1.
func titleRow(all []row, names []string) int {
	return slices.IndexFunc(all[:min(len(all), maxRowsAboveTitle)], func(r row) bool { return same(r.values, names) })
}

// same reports whether a row has exactly these names, ignoring case, spaces and empty cells at its end.
func same(values, names []string) bool {
	if len(values) < len(names) || !blank(values[len(names):]) {
		return false
	}
	for i, name := range names {
		if !strings.EqualFold(strings.TrimSpace(values[i]), strings.TrimSpace(name)) {
			return false
		}
	}
	return true
}

// emptyFrom reports whether no row has a value in the given column or a later column.
func emptyFrom(all []row, column int) bool {
	for _, r := range all {
		if len(r.values) > column && !blank(r.values[column:]) {
			return false
		}
	}
	return true
}

func emptyColumn(all []row, column int) bool {
	for _, r := range all {
		if len(r.values) > column && strings.TrimSpace(r.values[column]) != "" {
			return false
		}
	}
	return true
}
