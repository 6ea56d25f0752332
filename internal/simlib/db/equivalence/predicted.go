package equivalence

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// Runs may generate different IDs, so the comparison renames the IDs of one run to match the other. It recognizes IDs
// by a serial run with shifted sequences: a number that moves with a sequence is an ID.
//
// But a service may compute a number from existing IDs, as with max(id) + 1; such a number is called predicted. In the
// shifted run, the first request's number is unchanged, but the second request's number shifts, and so looks like a new
// ID. If the comparison could rename the second number to the first, it would miss two invoices with the same number.
// This file forbids that renaming.

// A numberUse is a number in a new row or in a response of a reference, which is a serial run.
type numberUse struct {
	place string // the table, the column, and the path within JSON
	value int64
	row   *node // the parsed row or response that contains the number
	// The number's pattern, which says where it comes from; nil if no number of the cell has moved with a sequence.
	moved *pattern
}

// markPredicted finds the places in which a number has not moved, and is below all the numbers that have moved with a
// sequence. It forbids renaming the moved numbers to that number. A column with the IDs of several tables has no such
// number if it also stores the ID of the first request.
func markPredicted(sections []*section) {
	var uses []numberUse
	for _, s := range sections {
		for _, row := range s.expected {
			uses = appendNumbers(uses, s.table, row, row)
		}
	}
	slices.SortStableFunc(uses, func(a, b numberUse) int {
		return cmp.Or(cmp.Compare(a.place, b.place), cmp.Compare(a.value, b.value))
	})
	for len(uses) > 0 {
		end := slices.IndexFunc(uses, func(u numberUse) bool { return u.place != uses[0].place })
		if end < 0 {
			end = len(uses)
		}
		markPredictedIn(uses[:end])
		uses = uses[end:]
	}
}

// markPredictedIn is markPredicted for the numbers of one place, which must be in ascending order.
func markPredictedIn(uses []numberUse) {
	first := slices.IndexFunc(uses, func(u numberUse) bool { return u.moved != nil })
	if first < 0 {
		return
	}
	var reserved []int64
	predictsOwnID, source := false, uses[first].moved.sequence
	for _, u := range uses[:first] {
		if u.value < uses[first].value {
			reserved, predictsOwnID = append(reserved, u.value), predictsOwnID || u.equalsOwnID(source)
		}
	}
	for _, u := range uses[first:] {
		if u.moved == nil || u.moved.sequence != source {
			continue
		}
		u.moved.reserved = reserved                 // the numbers to which this number must not be renamed
		if predictsOwnID && u.equalsOwnID(source) { // A rollback skips an ID, and the number then differs from the ID.
			u.moved.origin = derived
		}
	}
}

// equalsOwnID reports whether another cell of the number's row has drawn the same value from a sequence.
func (u numberUse) equalsOwnID(source string) (equal bool) {
	u.row.walk(func(n *node) {
		p := n.pattern
		equal = equal || p != nil && p != u.moved && p.origin == sequence && p.sequence == source &&
			p.text == strconv.FormatInt(u.value, 10)
	})
	return equal
}

// appendNumbers appends the numbers in a part of a row.
func appendNumbers(uses []numberUse, place string, row, n *node) []numberUse {
	for _, child := range n.children {
		uses = appendNumbers(uses, place+"."+child.name, row, child)
	}
	if n.shape != leaf {
		return uses
	}
	var moved, constant []numberUse
	n.leafPattern().walk(func(p *pattern) {
		switch p.origin {
		case sequence, derived: // an ID, or an ID plus a constant
			value, _ := strconv.ParseInt(p.text, 10, 64) // Patterns of these origins are always numbers.
			moved = append(moved, numberUse{place, value, row, p})
		case computed: // a text that has not moved with any sequence
			for text := range strings.FieldsFuncSeq(p.text, func(r rune) bool { return r < '0' || r > '9' }) {
				if value, err := strconv.ParseInt(text, 10, 64); err == nil {
					constant = append(constant, numberUse{place, value, row, nil})
				}
			}
		default:
		}
	})
	if moved != nil {
		return append(uses, moved...)
	}
	return append(uses, constant...)
}
