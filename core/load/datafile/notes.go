package datafile

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// maxRowsAboveTitle is how many rows at the top of a data file are searched for the header row.
const maxRowsAboveTitle = 20

// notesAbove returns how many rows stand above the header row: a title, notes, or units. Such rows have values in few
// columns, and the header is the first row that has a value in every column. certain is false if that row could as well
// be the first row of data, below a header that lacks some names.
func notesAbove(all []row) (n int, certain bool) {
	for n := range all[:min(len(all)-1, maxRowsAboveTitle)] {
		if namesAll(all[n:]) {
			return n, n == 0 || isSetApart(all, n)
		}
		note := filled(all[n])
		isTitle := len(note) == 1 && note[0] == 0
		if !isTitle && 2*len(note) >= len(filled(all[n+1])) || hasData(all[n+1]) {
			break
		}
	}
	return 0, true // no notes: the first row is checked as the header row
}

// filled returns the columns in which a row has a value.
func filled(r row) (columns []int) {
	for i, v := range r.values {
		if strings.TrimSpace(v) != "" {
			columns = append(columns, i)
		}
	}
	return columns
}

// namesAll reports whether the first row has a value for every column that the other rows use.
func namesAll(all []row) bool {
	names := filled(all[0])
	for _, r := range all[1:] {
		if len(r.values) == len(names) && len(all[0].values) == len(names) {
			continue // the usual case
		}
		for _, column := range filled(r) {
			if !slices.Contains(names, column) {
				return false
			}
		}
	}
	return true
}

// isSetApart reports whether row n is certainly a header and not data. It is if an empty line is above it and none is
// below it, if it has more than two cells and follows a row of one cell, or if a column below it has only numbers,
// dates or addresses.
func isSetApart(all []row, n int) bool {
	gap := all[n].line-all[n-1].line > 1
	for i := n + 1; i < len(all) && gap; i++ {
		gap = all[i].line-all[i-1].line == 1
	}
	if gap || len(all[n-1].values) == 1 && len(all[n].values) > 2 {
		return true
	}
	return slices.ContainsFunc(filled(all[n]), func(column int) bool { return countData(all[n+1:], column) > 0 })
}

// beginsWithUnits reports whether the first row of a table's body seems to describe the columns, as "kg" does. Such a
// row has no number, date or address, while one of its columns has only such values, in at least two rows below.
func beginsWithUnits(body []row) bool {
	if len(body) == 0 || hasData(body[0]) {
		return false
	}
	return slices.ContainsFunc(filled(body[0]), func(column int) bool { return countData(body[1:], column) >= 2 })
}

var totalLabel = regexp.MustCompile(`(?i)^\s*((grand|sub) ?)?(total(s|e|es|t)?|totaal|sum(me|a|ma)?|somme|average|` +
	`gesamt(summe|ergebnis)?|ergebnis|итого|合計|合计|总计)\s*:?\s*$`)

// endsWithTotals reports whether the last row of a table's body seems to sum up the other rows. Either it has a number
// and a label such as "Total" that is unique in its column, or it is the only row with a gap in some column and one of
// its values is the sum of its column.
func endsWithTotals(body []row) bool {
	if len(body) < 3 {
		return false
	}
	above, last := body[:len(body)-1], body[len(body)-1]
	hasNumber := slices.ContainsFunc(last.values, func(v string) bool { return strings.ContainsAny(v, "0123456789") })
	hasGap := false
	for column := range above[0].values {
		has := func(matches func(string) bool) bool {
			return slices.ContainsFunc(above, func(r row) bool { return matches(r.at(column)) })
		}
		if hasNumber && totalLabel.MatchString(last.at(column)) && !has(totalLabel.MatchString) {
			return true
		}
		hasGap = hasGap || last.at(column) == "" && !has(func(v string) bool { return v == "" })
	}
	return hasGap && slices.ContainsFunc(filled(last), func(column int) bool {
		sum := 0.0
		for _, r := range above {
			sum += numberOf(r.at(column))
		}
		return sum != 0 && math.Abs(sum-numberOf(last.at(column))) < 0.005
	})
}

// at returns the value of a column, or "".
func (r row) at(column int) string {
	if column >= len(r.values) {
		return ""
	}
	return strings.TrimSpace(r.values[column])
}

// numberOf returns the number in a value, which may have a decimal comma, or NaN.
func numberOf(value string) float64 {
	number, err := strconv.ParseFloat(strings.Replace(value, ",", ".", 1), 64)
	if err != nil {
		return math.NaN()
	}
	return number
}

// countData returns how many non-empty values a column has, or 0 if any of them could be a column name.
func countData(all []row, column int) (n int) {
	for _, r := range all {
		if column >= len(r.values) || r.values[column] == "" {
			continue
		}
		if !noName.MatchString(r.values[column]) {
			return 0
		}
		n++
	}
	return n
}

// noName matches values that cannot be the name of a column: numbers, dates, email addresses and URLs.
var noName = regexp.MustCompile(`^[+-]?[0-9][0-9 .,:/T-]*[%Z]?$|@|://`)

// hasData reports whether a row has a value that cannot be the name of a column.
func hasData(r row) bool { return slices.ContainsFunc(r.values, noName.MatchString) }
