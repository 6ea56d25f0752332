package sqlitefile

import (
	"cmp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/sqltext"
)

// Column is a column of a table whose values are stored.
type Column struct {
	Name    string
	Key     bool // whether the column is a part of the primary key
	IsRowID bool // whether the column is the INTEGER PRIMARY KEY

	affinity     affinity
	mayBeRowID   bool // whether its type is exactly INTEGER, without PRIMARY KEY DESC
	collation    string
	defaultValue Value // the value in rows from before ALTER TABLE ADD COLUMN
}

// layout says how the records of a table are read.
type layout struct {
	columns     []Column
	recordOrder []int    // the indexes of the columns, in the order of a record
	parents     []string // the tables to which its foreign keys refer
	// autoincrementAt is the offset in the SQL at which AUTOINCREMENT could be added, or 0.
	autoincrementAt int
}

// word is a token of SQL, or all that stands in a pair of parentheses.
type word struct {
	text string
	end  int // the offset of the word's end in the whole statement
}

type words []word

// splitAtCommas divides the SQL between two offsets at its commas.
func splitAtCommas(sql string, from, to int) []words {
	dialect := sqltext.SQLite()
	parts, depth, opened := []words{nil}, 0, 0
	for at := from; at < to; {
		kind, size := dialect.Scan(sql[at:to])
		text, last := sql[at:at+size], &parts[len(parts)-1]
		at += size
		switch {
		case kind == sqltext.Space:
		case text == "(":
			depth++
			if depth == 1 {
				opened = at - 1
			}
		case text == ")" && depth > 0:
			depth--
			if depth == 0 {
				*last = append(*last, word{sql[opened:at], at})
			}
		case depth > 0:
		case text == ",":
			parts = append(parts, nil)
		case len(*last) > 0 && kind == sqltext.QuotedName && last.at(len(*last)-1).adjoins(text, at):
			(*last)[len(*last)-1] = word{last.at(len(*last)-1).text + text, at} // The name has a doubled quote.
		default:
			*last = append(*last, word{text, at})
		}
	}
	return parts
}

// lower folds only the letters of ASCII, as SQLite does in names and keywords.
func lower(text string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, text)
}

// adjoins reports whether the token next, which ends at the offset end, follows w at once and begins with w's last
// character. That is how a doubled quote within a name looks.
func (w word) adjoins(next string, end int) bool {
	return w.end == end-len(next) && strings.HasSuffix(w.text, next[:1])
}

func (w word) is(keyword string) bool { return lower(w.text) == keyword }
func (w word) isList() bool           { return strings.HasPrefix(w.text, "(") }

// items returns the parts of a list in parentheses.
func (w word) items(sql string) []words {
	if !w.isList() {
		return nil
	}
	return splitAtCommas(sql, w.end-len(w.text)+1, w.end-1)
}

func (w word) unquoted() string {
	if len(w.text) < 2 || !strings.ContainsAny(w.text[:1], "'\"`[") {
		return w.text
	}
	quote := w.text[len(w.text)-1:]
	return strings.ReplaceAll(w.text[1:len(w.text)-1], quote+quote, quote)
}

func (all words) at(i int) word {
	if i < 0 || i >= len(all) {
		return word{}
	}
	return all[i]
}

// from returns the words from a keyword on, or none.
func (all words) from(keyword string) words {
	if i := slices.IndexFunc(all, func(w word) bool { return w.is(keyword) }); i >= 0 {
		return all[i:]
	}
	return nil
}

// storage is what the file itself shows about a table, whatever its SQL looks like.
type storage struct {
	hasRowIDs bool // whether its tree is ordered by rowids
	// hasAutoIndex says that SQLite has made an index for a constraint. A primary key without such an index is the
	// rowid.
	hasAutoIndex bool
}

// keyPart is a column of a primary key. A key may have a column twice, with two collations.
type keyPart struct {
	column    int
	collation string
}

// parseTable takes from CREATE TABLE what the file has nowhere else: the names, types and defaults of the columns.
func parseTable(sql string, s storage) (l layout) {
	outer := slices.Concat(splitAtCommas(sql, 0, len(sql))...)
	var keys []keyPart
	for _, part := range outer.at(slices.IndexFunc(outer, word.isList)).items(sql) {
		switch key := part.from("primary"); {
		case len(part) == 0:
		case slices.ContainsFunc([]string{"constraint", "primary", "unique", "check", "foreign"}, part[0].is):
			for _, item := range key.at(2).items(sql) {
				if k := l.keyPartOf(sql, item); k.column >= 0 {
					keys, l.autoincrementAt = append(keys, k), item.at(len(item)-1).end
				}
			}
		case part.from("as") != nil && !part.from("as").at(2).is("stored"): // The column is computed when it is read.
		default:
			c := parseColumn(sql, part, outer.from("strict") != nil)
			if key != nil {
				keys, l.autoincrementAt = []keyPart{{column: len(l.columns)}}, endOfKey(key)
			}
			l.columns = append(l.columns, c)
		}
		for rest := part.from("references"); rest != nil; rest = rest[1:].from("references") {
			l.parents = append(l.parents, rest.at(1).unquoted())
		}
	}
	// A primary key without an automatic index is the rowid. If the table has such an index, it may belong to a UNIQUE
	// constraint instead, so the type of the column decides.
	isRowID := s.hasRowIDs && len(keys) == 1 && (!s.hasAutoIndex || l.columns[keys[0].column].mayBeRowID)
	for i, k := range keys {
		l.columns[k.column].Key, l.columns[k.column].IsRowID = true, isRowID
		if !s.hasRowIDs && !slices.Contains(keys[:i], k) {
			l.recordOrder = append(l.recordOrder, k.column)
		}
	}
	for i := range l.columns {
		if !slices.Contains(l.recordOrder, i) {
			l.recordOrder = append(l.recordOrder, i)
		}
	}
	if !isRowID || hasAutoincrement(sql) {
		l.autoincrementAt = 0
	}
	return l
}

// keyPartOf reads an item of PRIMARY KEY (...). The column is -1 if the table has none of that name.
func (l layout) keyPartOf(sql string, item words) keyPart {
	name := lower(item.unwrapped(sql).at(0).unquoted())
	i := slices.IndexFunc(l.columns, func(c Column) bool { return lower(c.Name) == name })
	if i < 0 {
		return keyPart{column: i}
	}
	return keyPart{i, cmp.Or(item.collation(), l.columns[i].collation, "binary")}
}

func (all words) collation() string { return lower(all.from("collate").at(1).unquoted()) }

// unwrapped returns the content of the parentheses with which the words begin, or else the words.
func (all words) unwrapped(sql string) words {
	for all.at(0).isList() {
		all = all[0].items(sql)[0]
	}
	return all
}

// endOfKey takes the words from PRIMARY KEY on, and returns the offset after its order and its conflict clause.
func endOfKey(key words) int {
	last := 1
	if key.at(last + 1).is("asc") {
		last++
	}
	if key.at(last + 2).is("conflict") {
		last += 3
	}
	return key.at(last).end
}

func hasAutoincrement(sql string) bool {
	for dialect := sqltext.SQLite(); sql != ""; {
		_, size := dialect.Scan(sql)
		if strings.EqualFold(sql[:size], "autoincrement") {
			return true
		}
		sql = sql[size:]
	}
	return false
}
