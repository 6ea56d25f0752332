package equivalence

import (
	"encoding/binary"
	"iter"
	"maps"
	"slices"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// This file compares lists of rows as multisets: their order does not matter, but their number does.

// sameRows reports whether two lists have the same rows.
func sameRows(a, b []Row) bool {
	if len(a) != len(b) {
		return false
	}
	if slices.EqualFunc(a, b, func(x, y Row) bool { return slices.Equal(x.Values, y.Values) }) {
		return true
	}
	differing := findDifferingBuckets(a, b)
	return maps.Equal(countRows(differing.of(a)), countRows(differing.of(b)))
}

// unsharedRows removes the rows that a, b and all other lists have in common, and returns the indexes that are left in
// a and in b. Of equal rows, the last ones are left.
func unsharedRows(a, b []Row, others ...[]Row) (inA, inB []int) {
	lists := append([][]Row{a, b}, others...)
	differing := findDifferingBuckets(lists...)
	common := countRows(differing.of(a))
	for _, rows := range lists[1:] {
		common = common.intersect(differing.of(rows))
	}
	return common.remainder(differing.of(a)), common.remainder(differing.of(b))
}

// differingBuckets divides rows into buckets by their hashes, and marks the buckets in which some lists differ.
//
// Requests change few rows of a large table, and only the buckets of these rows have to be counted in a map. A map of
// all rows would miss the CPU cache at each access.
type differingBuckets []bool

// findDifferingBuckets compares each bucket by the sum of its 64-bit hashes.
func findDifferingBuckets(lists ...[]Row) differingBuckets {
	const rowsPerBucket = 64
	differing := make(differingBuckets, len(lists[0])/rowsPerBucket+1)
	var first []uint64
	for _, rows := range lists {
		sums := make([]uint64, len(differing))
		for _, row := range rows {
			hash := row.hash()
			sums[hash%uint64(len(sums))] += hash
		}
		if first == nil {
			first = sums
		}
		for i, sum := range sums {
			differing[i] = differing[i] || sum != first[i]
		}
	}
	return differing
}

// of returns the rows of a list that lie in the marked buckets, with their indexes.
func (d differingBuckets) of(rows []Row) iter.Seq2[int, Row] {
	return func(yield func(int, Row) bool) {
		for i, row := range rows {
			if d[row.hash()%uint64(len(d))] && !yield(i, row) {
				return
			}
		}
	}
}

func (r Row) hash() (hash uint64) {
	for _, v := range r.Values {
		if v.Null {
			hash++
		}
		hash = choice.HashString(hash, v.Text)
	}
	return hash
}

// identity returns a text that only equal rows share.
func (r Row) identity() string {
	var text []byte
	for _, v := range r.Values {
		if v.Null {
			text = append(text, 0)
		}
		text = append(binary.AppendUvarint(text, uint64(len(v.Text))+1), v.Text...)
	}
	return string(text)
}

// counts says how often each row occurs, by its identity.
type counts map[string]int

func countRows(rows iter.Seq2[int, Row]) counts {
	c := counts{}
	for _, row := range rows {
		c[row.identity()]++
	}
	return c
}

// intersect returns the rows that occur both here and in a list.
func (c counts) intersect(rows iter.Seq2[int, Row]) counts {
	common := counts{}
	for _, row := range rows {
		if id := row.identity(); common[id] < c[id] {
			common[id]++
		}
	}
	return common
}

// remainder returns the indexes of the rows that are left after removing the rows counted in c.
func (c counts) remainder(rows iter.Seq2[int, Row]) (indexes []int) {
	taken := counts{}
	for i, row := range rows {
		if id := row.identity(); taken[id] < c[id] {
			taken[id]++
		} else {
			indexes = append(indexes, i)
		}
	}
	return indexes
}
