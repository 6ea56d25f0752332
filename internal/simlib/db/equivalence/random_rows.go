package equivalence

import (
	"cmp"
	"slices"
	"strings"
)

// A service may pick the row that it changes at random, as a sharded counter does. Comparing the rows of two runs
// cannot tell whether such a table is right, so a difference in it is not reported as a bug.

// learnRandomRows notes the tables in which rows are picked at random. In such a table, the reference (a serial run)
// and its repetition each change a row that the other run leaves unchanged.
func (r *Reference) learnRandomRows(repeated *Run) {
	for _, table := range storedTables(r.run.Before) {
		if !r.run.changes(table) || !repeated.changes(table) {
			continue
		}
		own, other := r.run.rowChangedAlone(table, repeated), repeated.rowChangedAlone(table, r.run)
		if own != "" && other != "" {
			r.randomRows = append(r.randomRows,
				Difference{Table: table, Column: "the changed row", Actual: other, Expected: own})
		}
	}
}

// rowChangedAlone returns the key of a row that this run changes and another run leaves as it is, or "".
func (r *Run) rowChangedAlone(table string, other *Run) string {
	changed, _ := r.partitionKeys(table)
	_, kept := other.partitionKeys(table)
	if at := slices.IndexFunc(changed, func(key string) bool { return kept[key] }); at >= 0 {
		return changed[at]
	}
	return ""
}

// partitionKeys returns the keys of the rows that the requests have changed or deleted, and the keys of the other rows.
// Without a primary key, the whole row is its key. Rows that expire are left out.
func (r *Run) partitionKeys(table string) (changed []string, kept map[string]bool) {
	start, left, kept := r.Before.Tables[table], countRows(slices.All(r.After.Tables[table].Rows)), map[string]bool{}
	for _, row := range start.Rows {
		var primary, all []string
		for i, v := range row.Values {
			all = append(all, v.Text)
			if start.Columns[i].Key {
				primary = append(primary, v.Text)
			}
		}
		switch key := cmp.Or(strings.Join(primary, ", "), strings.Join(all, ", ")); {
		case row.TTL > 0:
		case left[row.identity()] > 0:
			kept[key] = true
		default:
			changed = append(changed, key)
		}
	}
	return slices.DeleteFunc(changed, func(key string) bool { return kept[key] }), kept
}

// withoutRandomRows takes a verdict that no serial order matches (NoSerialOrder), and removes the differences in tables
// whose changed rows are picked at random. If these were the only stored differences from some serial order, the run
// cannot be judged, and the result is Unstable.
func (c *Check) withoutRandomRows(v Verdict) Verdict {
	var evidence []Difference
	for _, m := range v.Mismatches {
		evidence = append(evidence, c.serial(m.Order).randomRows...)
	}
	isRandom := func(d Difference) bool {
		return slices.ContainsFunc(evidence, func(e Difference) bool { return e.Table == d.Table })
	}
	// ReadsTable is a pseudo-table with the responses to later read-only requests, so it has no stored data.
	isStored := func(d Difference) bool { return d.Table != "" && d.Table != ReadsTable }
	for i, m := range v.Mismatches {
		rest := slices.DeleteFunc(slices.Clone(m.Differences), isRandom)
		if len(rest) < len(m.Differences) && !slices.ContainsFunc(rest, isStored) {
			return Verdict{Finding: Unstable, Mismatches: []Mismatch{{m.Order, evidence}}}
		}
		v.Mismatches[i].Differences = rest
	}
	return v
}
