package equivalence

import (
	"fmt"
	"slices"
	"strconv"
)

// ResponsePlace is the element of RandomColumns that stands for the responses, as opposed to a column.
const ResponsePlace = "(responses)"

// RandomColumns returns the columns, as in "visits.port", that are not compared in full because the serial runs differ
// in them. IDs, tokens (unique random values) and times also differ, but are compared: IDs and tokens up to a
// consistent renaming. Columns with tokens are listed only if the serial runs allow no such renaming.
func (c *Check) RandomColumns() []string {
	places, _ := c.UncomparedPlaces()
	return places
}

// UncomparedPlaces returns RandomColumns, and the columns with a token that contains a number. Renaming replaces a
// whole token, so the number in it is not compared.
func (c *Check) UncomparedPlaces() (places, numbered []string) {
	// Each serial run has a tree of nodes for each row, before and after the requests, and for each response, which has
	// no table. A node is unstable if even its shape differs between serial runs.
	for _, s := range c.orders {
		for id, row := range s.nodes {
			for _, cell := range row.children {
				if id.phase == after && id.table != "" && cell.hasNumberedToken() {
					numbered = append(numbered, id.table+"."+cell.name)
				}
				switch {
				case id.phase == before, !row.unstable && !cell.isRandom(s.tokensUnstable):
				case id.table == "":
					places = append(places, ResponsePlace)
				default:
					places = append(places, id.table+"."+cell.name)
				}
			}
		}
	}
	slices.Sort(places)
	slices.Sort(numbered)
	return slices.Compact(places), slices.Compact(numbered)
}

func (n *node) hasNumberedToken() (found bool) {
	if n.pattern != nil {
		n.pattern.walk(func(p *pattern) { found = found || p.origin == token && p.hasNumber })
	}
	return found || slices.ContainsFunc(n.children, (*node).hasNumberedToken)
}

// isRandom reports whether any part of a node varies between serial runs in a way that cannot be compared. tokensRepeat
// says that the serial runs disagree on which tokens are equal, so that tokens cannot be renamed and count as random.
func (n *node) isRandom(tokensRepeat bool) (found bool) {
	if n.pattern != nil {
		n.pattern.walk(func(p *pattern) {
			// The origins elapsed and remaining are numbers of seconds that depend on how long the requests take.
			found = found || slices.Contains([]origin{random, elapsed, remaining}, p.origin) ||
				tokensRepeat && p.origin == token
		})
	}
	return found || n.unstable ||
		slices.ContainsFunc(n.children, func(c *node) bool { return c.isRandom(tokensRepeat) })
}

// A field is a column, or a value in its JSON documents. Rows whose primary keys are the same in every run have
// separate fields, because one column may hold a counter in one row and a random measurement in the next.
type field struct{ table, key, path string }

// visitFields calls visit with each scalar value in the rows that the tables have after the requests.
func (r *Reference) visitFields(visit func(field, *pattern)) {
	var walk func(field, *node)
	walk = func(f field, n *node) {
		if n.shape == leaf {
			visit(f, n.leafPattern())
		}
		for i, child := range n.children {
			walk(field{f.table, f.key, fmt.Sprint(f.path, ".", i, child.name)}, child)
		}
	}
	for id, row := range r.nodes {
		if id.phase == after && id.table != "" {
			walk(field{table: id.table, key: r.fixedKey(id.table, row)}, row)
		}
	}
}

// fixedKey returns the primary key of a row without its new IDs and its tokens.
func (r *Reference) fixedKey(table string, row *node) (key string) {
	for i, column := range r.run.After.Tables[table].Columns {
		if !column.Key {
			continue
		}
		row.children[i].leafPattern().walk(func(p *pattern) {
			id, _ := strconv.ParseInt(p.text, 10, 64) // Only numbers come from a sequence.
			// A computed part is the same in every run.
			if p.origin == computed || p.origin == sequence && !r.run.mayHaveDrawn(p.sequence, id) {
				key += p.text + "\x00"
			}
		})
	}
	return key
}

// randomFields returns the fields that had a random value when any of the serial orders was repeated.
func (c *Check) randomFields() map[field]bool {
	fields := map[field]bool{}
	for _, s := range c.orders {
		s.visitFields(func(f field, p *pattern) { fields[f] = fields[f] || p.origin == random })
	}
	return fields
}

// markRandom marks all values of some fields as random, even values that were equal in each repetition by chance. It
// reports whether it has marked any new value.
func (r *Reference) markRandom(fields map[field]bool) (changed bool) {
	r.visitFields(func(f field, p *pattern) {
		if fields[f] && p.origin == computed {
			p.origin, changed = random, true
		}
	})
	return changed
}

// uncomparedWrites returns the random columns that a serial order changes, if that order changes nothing else but
// times. The comparison cannot see the effect of such an order.
func (c *Check) uncomparedWrites() (places []string) {
	for _, s := range c.orders {
		if s.idCellsKnown { // it is known which cells hold IDs
			places = append(places, s.uncomparedWrites()...)
		}
	}
	slices.Sort(places)
	return slices.Compact(places)
}

func (r *Reference) uncomparedWrites() (places []string) {
	for _, name := range storedTables(r.run.Before, r.run.After) {
		if len(r.run.Before.Tables[name].Rows) != len(r.run.After.Tables[name].Rows) {
			return nil
		}
		for index, columns := range r.run.newCells(name) {
			for _, column := range columns {
				cell := r.row(rowID{after, name, index}).children[column]
				if _, isTime := parseTime(cell.text, r.run.Started); isTime {
					continue
				}
				if !cell.unstable && (cell.shape != leaf || !cell.isRandom(r.tokensUnstable)) {
					return nil
				}
				places = append(places, name+"."+cell.name)
			}
		}
	}
	return places
}
