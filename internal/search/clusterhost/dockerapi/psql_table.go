package dockerapi

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// null is how dbwire.Rows represents SQL NULL. psql prints nothing for it.
const null = "NULL"

// formatRows returns a result as psql prints it.
func formatRows(rows dbwire.Rows, aligned, tuplesOnly bool) string {
	widths := make([]int, len(rows.Columns))
	for _, row := range append([][]string{rows.Columns}, rows.Values...) {
		for i := range row {
			if row[i] == null {
				row[i] = ""
			}
			widths[i] = max(widths[i], utf8.RuneCountInString(row[i]))
		}
	}
	var lines []string
	switch {
	case tuplesOnly:
	case aligned:
		lines = alignedHeader(rows.Columns, widths)
	default:
		lines = []string{strings.Join(rows.Columns, "|")}
	}
	for _, row := range rows.Values {
		if aligned {
			lines = append(lines, alignedRow(row, widths))
		} else {
			lines = append(lines, strings.Join(row, "|"))
		}
	}
	switch {
	case tuplesOnly:
	case len(rows.Values) == 1:
		lines = append(lines, "(1 row)")
	default:
		lines = append(lines, fmt.Sprintf("(%d rows)", len(rows.Values)))
	}
	if aligned {
		lines = append(lines, "")
	}
	return strings.Join(append(lines, ""), "\n")
}

func alignedHeader(columns []string, widths []int) []string {
	var names, rules []string
	for i, name := range columns {
		left := (widths[i] - utf8.RuneCountInString(name)) / 2
		names = append(names, fmt.Sprintf(" %-*s ", widths[i], strings.Repeat(" ", left)+name))
		rules = append(rules, strings.Repeat("-", widths[i]+2))
	}
	return []string{strings.Join(names, "|"), strings.Join(rules, "+")}
}

func alignedRow(row []string, widths []int) string {
	var cells []string
	for i, value := range row {
		width := widths[i]
		if _, err := strconv.ParseFloat(value, 64); err != nil { // Only numbers are aligned to the right.
			width = -width
			if i == len(row)-1 {
				width = 0
			}
		}
		cells = append(cells, fmt.Sprintf(" %*s", width, value))
	}
	return strings.Join(cells, " |")
}
