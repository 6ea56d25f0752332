package datafile

import (
	"encoding/csv"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/windtunnel/windtunnel/core/load/rows"
)

// row is a row with the line on which it starts.
type row struct {
	line   int
	values []string
}

// noSeparator is the separator of a file with one column: a character that occurs in no text file.
const noSeparator = '\x1f'

func parseCSV(text string, options Options) (*File, error) {
	l, body, err := findTable(text, options)
	if err != nil {
		return nil, err
	}
	file, found := &File{Columns: l.columns, HasTitles: l.hasTitles}, make(decimalCommas, len(l.columns))
	file.Rows = make([][]string, 0, len(body))
	for _, r := range body {
		values, err := l.values(r)
		if err != nil {
			return nil, err
		}
		file.Rows = append(file.Rows, values)
		if l.separator == ';' && !options.KeepCommas {
			found.add(values)
		}
	}
	for i, commas := range found {
		for _, values := range file.Rows {
			if commas > 0 {
				values[i] = withDecimalPoint(values[i])
			}
		}
	}
	return file, nil
}

// findTable returns how the table in a text is laid out, and its rows.
func findTable(text string, options Options) (l layout, body []row, err error) {
	if !strings.Contains(text, "\n") {
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	separator, skipped := options.Separator, 0
	if first, rest, _ := strings.Cut(text, "\n"); strings.HasPrefix(strings.ToLower(first), "sep=") {
		// Excel names the separator in a first line such as "sep=;".
		if named := strings.TrimRight(first[len("sep="):], "\r"); separator == 0 && utf8.RuneCountInString(named) == 1 {
			separator, _ = utf8.DecodeRuneInString(named)
		}
		text, skipped = rest, 1
	}
	if separator == 0 {
		separator = detectSeparator(text)
	}
	all, err := records(text, separator, skipped)
	if err != nil {
		return l, nil, err
	}
	if separator == noSeparator && options.Separator == 0 {
		separator, all = belowNotes(text, skipped, all, options.Columns)
	}
	l, body, err = splitTitleRow(all, options.Columns)
	l.separator = separator
	if err == nil && options.Warn != nil && beginsWithUnits(body) {
		options.Warn(&Error{Line: body[0].line, Text: "this row is sent as data, but has text where all others have " +
			"numbers: remove it if it has units or descriptions"})
	}
	if err == nil && options.Warn != nil && endsWithTotals(body) {
		options.Warn(&Error{Line: body[len(body)-1].line, Text: "this row is sent as data, but seems to have the " +
			"totals of the others: remove it if it does"})
	}
	return l, body, err
}

// belowNotes looks for a table with several columns below a title or notes, whose lines have no separators. It returns
// the separator and all rows of the text. If there is no such table, it returns single, the rows as read with one
// column. named has the column names that the user has given.
func belowNotes(text string, skipped int, single []row, named []string) (rune, []row) {
	sample := text
	if lines := strings.SplitAfterN(text, "\n", 5*maxRowsAboveTitle); len(lines) == 5*maxRowsAboveTitle {
		sample = strings.Join(lines[:len(lines)-1], "")
	}
	for _, separator := range separators {
		all, err := records(sample, separator, skipped)
		if err != nil || len(all) < 3 || len(all[0].values) > 1 {
			continue
		}
		n, certain := notesAbove(all)
		if len(named) > 0 {
			n = titleRow(all, named)
		}
		if n > 0 && certain && isTable(all[n:]) {
			if all, err = records(text, separator, skipped); err == nil {
				return separator, all
			}
		}
	}
	return noSeparator, single
}

// isTable reports whether all rows have the same number of values.
func isTable(all []row) bool {
	return !slices.ContainsFunc(all, func(r row) bool { return len(r.values) != len(all[0].values) })
}

// separatorOf returns the separator as error messages show it.
func separatorOf(separator rune) string {
	if separator == noSeparator {
		return ","
	}
	return string(separator)
}

// records returns the rows that are not empty. Spaces around a value are removed unless it is in quotes. skipped is the
// number of lines of the file that precede text.
func records(text string, separator rune, skipped int) (all []row, err error) {
	lines := newLines(text)
	all = make([]row, 0, min(len(lines.starts), rows.MaxRows))
	reader := csv.NewReader(strings.NewReader(text))
	reader.Comma, reader.FieldsPerRecord = separator, -1
	reader.TrimLeadingSpace = separator != '\t' // with tabs, trimming would remove empty values
	for {
		values, err := reader.Read()
		var mistake *csv.ParseError
		switch {
		case errors.Is(err, io.EOF):
			return all, nil
		case errors.As(err, &mistake) && errors.Is(err, csv.ErrQuote) && mistake.Line > mistake.StartLine+1:
			return nil, errorAt(mistake.StartLine+skipped, "a quote that starts here has no end, or text after it")
		case errors.As(err, &mistake):
			return nil, errorAt(mistake.Line+skipped, "a quote is misplaced: a value with a quote in it is written "+
				`"5"" pipe", with quotes around it and the inner one twice`)
		case err != nil:
			return nil, errorAt(0, "%v", err)
		}
		for i := range values {
			if line, column := reader.FieldPos(i); !lines.isQuote(line, column) {
				values[i] = strings.TrimSpace(values[i])
			}
		}
		if separator == noSeparator && strings.Trim(values[0], ",;|\t ") == "" {
			continue // an empty row of a spreadsheet
		}
		if !blank(values) {
			line, _ := reader.FieldPos(0)
			all = append(all, row{line + skipped, values})
		}
	}
}

func blank(values []string) bool {
	for _, v := range values {
		if strings.TrimSpace(v) != "" {
			return false
		}
	}
	return true
}

// lines finds positions in a text by line and column, both counted from 1.
type lines struct {
	text   string
	starts []int
}

func newLines(text string) *lines {
	l := &lines{text, make([]int, 1, 1+strings.Count(text, "\n"))}
	for i := range len(text) {
		if text[i] == '\n' {
			l.starts = append(l.starts, i+1)
		}
	}
	return l
}

func (l *lines) isQuote(line, column int) bool {
	at := l.starts[line-1] + column - 1
	return at < len(l.text) && l.text[at] == '"'
}

var separators = []rune{',', ';', '\t', '|'}

// detectSeparator returns the separator with which most of the first rows have the same number of values. Among several
// such separators, it returns the separator that gives the most values.
func detectSeparator(text string) rune {
	const sampledRows = 20
	best, score := noSeparator, 0
	for _, separator := range separators {
		reader := csv.NewReader(strings.NewReader(text))
		reader.Comma, reader.FieldsPerRecord, reader.LazyQuotes, reader.ReuseRecord = separator, -1, true, true
		fields, alike := 0, 0
		for range sampledRows {
			values, err := reader.Read()
			if err != nil {
				break
			}
			if blank(values) {
				continue
			}
			if fields == 0 {
				fields = len(values)
			}
			if len(values) == fields {
				alike++
			}
		}
		if fields > 1 && alike*1000+fields > score {
			best, score = separator, alike*1000+fields
		}
	}
	return best
}
