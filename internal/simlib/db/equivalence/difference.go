package equivalence

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// DifferenceKind says what differs.
type DifferenceKind int

// The kinds.
const (
	OtherValue DifferenceKind = iota // A cell or a response has another value.
	// OtherReference means that a cell has a generated ID or token that belongs elsewhere, such as the ID of another
	// row.
	OtherReference
	OldValue   // A cell has a value from before the requests where the reference has a new value.
	ExtraRow   // Only the run has the row, which is in Actual.
	MissingRow // Only the reference has the row, which is in Expected.
)

// Difference is one cell, row or response in which a run differs from the reference: a run of the same requests in a
// serial order.
type Difference struct {
	Kind    DifferenceKind
	Table   string // Table is empty for a response.
	Request int    // Request is the number of the request whose response differs, from 1. It is 0 for a table.
	// Key identifies the row in the run, as in "name = ann". Without a primary key, it has the first cells that are
	// equal in both runs.
	Key string
	// Column is followed by the path within a JSON document, as in "payload.total". For a response, it is that path.
	Column           string
	Actual, Expected string
	Rows             Rows // empty for a response
}

// EditDifferences returns a copy of mismatches in which edit has changed each difference.
func EditDifferences(all []Mismatch, edit func(*Difference)) []Mismatch {
	all = slices.Clone(all)
	for i := range all {
		all[i].Differences = slices.Clone(all[i].Differences)
		for n := range all[i].Differences {
			edit(&all[i].Differences[n])
		}
	}
	return all
}

// Rows has the whole rows of a Difference. The cells of a row that one side lacks are nil.
type Rows struct{ Columns, Actual, Expected []string }

// rows returns the cells of two versions of a row. A section is one table or one response, and a node is a row or a
// part of a row.
func (s *section) rows(actual, expected *node) (rows Rows) {
	cells := func(row *node) (texts []string) {
		for i := 0; row != nil && s.table != "" && i < len(row.children); i++ {
			texts = append(texts, row.children[i].text)
		}
		return texts
	}
	for _, column := range s.columns {
		rows.Columns = append(rows.Columns, column.Name)
	}
	rows.Actual, rows.Expected = cells(actual), cells(expected)
	return rows
}

// describe returns the differences between the rows that a pairing has left without a partner. A pairing assigns the
// run's rows to the reference's rows.
func (m *matcher) describe(p *pairing) (differences []Difference) {
	expected, actual := p.unpaired()
	expected = expected[:min(len(expected), maxUnpaired)]
	place := Difference{Table: p.table, Request: p.request}
	for i, row := range p.expected { // An extra row may be a stale form of an optional row, so both are shown.
		if p.optional[i] && p.partner[i] < 0 && slices.ContainsFunc(actual, p.sharesKeyWith(row)) {
			expected = append(expected, row)
		}
	}
	for _, row := range expected {
		partner := p.counterpart(row, actual, len(expected) == len(actual) || len(p.expected) == len(p.actual))
		if partner < 0 {
			differences = append(differences, place.with(MissingRow, "", row.text, p.rows(nil, row)))
			continue
		}
		differences = append(differences, m.describeRow(p.section, row, actual[partner])...)
		actual = slices.Delete(actual, partner, partner+1)
	}
	for _, row := range actual[:min(len(actual), maxUnpaired)] {
		if p.triedAllRows {
			differences = append(differences, place.with(ExtraRow, row.text, "", p.rows(row, nil)))
		}
	}
	return differences
}

func (d Difference) with(kind DifferenceKind, actual, expected string, rows Rows) Difference {
	d.Kind, d.Actual, d.Expected, d.Rows = kind, actual, expected, rows
	return d
}

// sharesKeyWith returns a predicate that reports whether a row has literally the same primary key as row. Generated IDs
// are not renamed for this comparison.
func (s *section) sharesKeyWith(row *node) func(*node) bool {
	return func(other *node) bool {
		found := false
		for i, column := range s.columns {
			if !column.Key || !row.sameShape(other) {
				continue
			}
			if row.children[i].text != other.children[i].text {
				return false
			}
			found = true
		}
		return found
	}
}

// counterpart returns the index of the actual row that is another version of an expected row, or -1. If no row has the
// same key, but the table has the right number of rows (rightSize), it takes the most similar row.
func (s *section) counterpart(row *node, actual []*node, rightSize bool) int {
	if same := slices.IndexFunc(actual, s.sharesKeyWith(row)); same >= 0 {
		return same
	}
	if partner := align([]*node{row}, actual)[0]; rightSize && partner >= 0 && row.sameShape(actual[partner]) {
		return partner
	}
	return -1
}

func (m *matcher) describeRow(s *section, expected, actual *node) (differences []Difference) {
	const maxKeyCells, maxKeyWidth = 2, 24
	var key, equal []string
	defer m.undo(len(m.added))
	for i, cell := range expected.children {
		m.table, m.column = s.table, cell.name
		found := m.describeNode(cell, actual.children[i], "")
		differences = append(differences, found...)
		named := cell.name + " = " + excerpt(actual.children[i].text, 0, 2*maxKeyWidth)
		switch {
		case s.request > 0:
		case s.columns[i].Key:
			key = append(key, named)
		case len(found) == 0 && len(equal) < maxKeyCells && len(cell.text) <= maxKeyWidth:
			equal = append(equal, named)
		}
	}
	if key == nil {
		key = equal
	}
	for i := range differences {
		differences[i].Table, differences[i].Request, differences[i].Key = s.table, s.request, strings.Join(key, ", ")
		differences[i].Rows = s.rows(actual, expected)
	}
	return differences
}

// describeNode returns the innermost parts of a cell that differ.
func (m *matcher) describeNode(expected, actual *node, path string) (differences []Difference) {
	path = strings.Trim(path+"."+expected.name, ".")
	bound := len(m.added)
	if m.matchNode(expected, actual) {
		return nil
	}
	m.undo(bound)
	// The children of a list are compared in order, and the children of a bag in any order.
	if expected.sameShape(actual) && (expected.shape == bag || expected.shape == list && expected.sameFields(actual)) {
		partners := align(expected.children, actual.children)
		for i, child := range expected.children {
			if expected.shape == list {
				partners[i] = i
			}
			differences = append(differences, m.describeNode(child, actual.children[partners[i]], path)...)
		}
	}
	if differences != nil {
		return differences
	}
	// If the values match without the renaming of IDs that was built so far, the ID refers to something else.
	kind, alone := OtherValue, *m
	alone.renaming = renaming{forward: map[name]name{}, backward: map[name]name{}}
	if alone.matchNode(expected, actual) {
		kind = OtherReference
	} else if actual.shape == leaf && expected.shape == leaf && expected.leafPattern().origin == token &&
		m.hasOldValue(expected.text, actual.text) {
		kind = OldValue
	}
	return []Difference{{Kind: kind, Column: path, Actual: actual.text, Expected: expected.text}}
}

// Describe returns the difference as a sentence. how says how the run's requests were sent, such as "concurrently". The
// argument otherwise says how the reference's requests were sent.
func (d Difference) Describe(how, otherwise string) string {
	const width = 120
	subject := "table " + d.Table
	if d.Request > 0 {
		subject = fmt.Sprint("the response to request ", d.Request)
	}
	if d.Key != "" {
		subject += " (" + d.Key + ")"
	}
	if d.Column != "" {
		subject += ": " + d.Column
	}
	first := firstDifference(d.Actual, d.Expected)
	actual, expected := excerpt(d.Actual, first, width), excerpt(d.Expected, first, width)
	switch d.Kind {
	case ExtraRow:
		return fmt.Sprintf("%s has the row %s %s, but not %s", subject, actual, how, otherwise)
	case MissingRow:
		return fmt.Sprintf("%s lacks the row %s %s, but has it %s", subject, expected, how, otherwise)
	case OldValue:
		return fmt.Sprintf("%s has the old value %s %s, but a new one %s", subject, actual, how, otherwise)
	case OtherReference:
		return fmt.Sprintf("%s is %s %s, which does not stand for the same thing as %s does %s", subject, actual, how,
			expected, otherwise)
	default:
		return fmt.Sprintf("%s is %s %s, but %s %s", subject, actual, how, expected, otherwise)
	}
}

// firstDifference returns the number of characters before two texts differ. If anything else differs, it skips the
// words that look like randomly generated tokens, which differ in every run.
func firstDifference(actual, expected string) (position int) {
	own, others := splitWords(actual), splitWords(expected)
	i := 0
	for i < min(len(own), len(others)) && (own[i] == others[i] || areTokens(own[i], others[i])) {
		i++
	}
	if i == max(len(own), len(others)) {
		i = 0
	}
	a, b := []rune(strings.Join(own[i:], "")), []rune(strings.Join(others[i:], ""))
	for position < min(len(a), len(b)) && a[position] == b[position] {
		position++
	}
	return len([]rune(actual)) - len(a) + position
}

// excerpt returns up to width characters of a text on one line, around a position.
func excerpt(text string, position, width int) string {
	runes := []rune(text)
	from := max(0, min(position-width/2, len(runes)-width))
	to := min(len(runes), from+width)
	text = string(runes[from:to])
	if text == "" || strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }) {
		text = strconv.Quote(text)
	}
	if from > 0 {
		text = "…" + text
	}
	if to < len(runes) {
		text += "…"
	}
	return text
}
