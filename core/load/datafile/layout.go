package datafile

import (
	"regexp"
	"slices"
	"strings"
)

// layout says where a row of a CSV file has the values of its columns.
type layout struct {
	separator rune
	columns   []string
	hasTitles bool // the file's title row has named the columns
	// valueIndexes has, for each column, the index of its value in a row. Columns of the file with neither a name nor
	// values are left out. nil keeps all columns.
	valueIndexes []int
	width        int // the number of columns in the title row, including those left out; 0 if valueIndexes is nil
}

// values returns the values of a row, one for every column. They may share memory with the row.
func (l layout) values(r row) ([]string, error) {
	if len(l.valueIndexes) == l.width && len(r.values) == len(l.columns) {
		return r.values, nil
	}
	values := make([]string, len(l.columns)) // spreadsheets may leave out empty values at the end
	if len(l.valueIndexes) == l.width {
		if surplus := r.values[min(len(r.values), len(values)):]; !blank(surplus) {
			return nil, errorAt(r.line, "%d values for %d columns: put a value that contains %q between quotes",
				len(r.values), len(values), separatorOf(l.separator))
		}
		copy(values, r.values)
		return values, nil
	}
	for i, value := range r.values {
		if column := slices.Index(l.valueIndexes, i); column >= 0 {
			values[column] = value
		} else if strings.TrimSpace(value) != "" {
			return nil, errorAt(r.line, "value %d belongs to a column without a name: name it in the first row, or "+
				"put a value that contains %q between quotes", i+1, separatorOf(l.separator))
		}
	}
	return values, nil
}

var (
	withComma = regexp.MustCompile(`^` + thousands + `,[0-9]+$`) // a number with a decimal comma
	whole     = regexp.MustCompile(`^` + thousands + `$`)        // an integer

	// withoutThousands removes the thousands separators of a number with a decimal comma: a point, or three kinds of
	// space.
	withoutThousands = strings.NewReplacer(".", "", " ", "", "\u00a0", "", "\u202f", "")
)

// thousands is the pattern of an integer, with or without thousands separators.
const thousands = `[+-]?([0-9]+|[0-9]{1,3}([. \x{a0}\x{202f}][0-9]{3})+)`

// decimalCommas finds the numeric columns that use a decimal comma. For each column it has the number of values with a
// decimal comma, or -1 if the column has a value that is not a number.
type decimalCommas []int

func (d decimalCommas) add(values []string) {
	for i, v := range values {
		switch {
		case d[i] < 0 || v == "":
		case withComma.MatchString(v):
			d[i]++
		case !whole.MatchString(v):
			d[i] = -1
		}
	}
}

// withDecimalPoint writes 1.234,50 and 1 234,50 as 1234.50.
func withDecimalPoint(number string) string {
	return strings.Replace(withoutThousands.Replace(number), ",", ".", 1)
}
