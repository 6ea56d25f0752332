package sqlitefile

import (
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/db/sqltext"
)

// Column is a column of a table whose values are stored.
type Column struct {
	Name    string
	Key     bool // whether the column is a part of the primary key
	IsRowID bool // whether the column is the INTEGER PRIMARY KEY

	isReal, isInteger bool
	missing           Value // stands in rows from before ALTER TABLE ADD COLUMN
}

// layout is what CREATE TABLE says.
type layout struct {
	columns []Column
	stored  []int    // the indexes of the columns, in the order of a record
	parents []string // the tables to which its foreign keys refer
	// autoincrementAt is the offset in the SQL at which AUTOINCREMENT could be added, or 0.
	autoincrementAt int
}

// word is a token of SQL, or all that stands in a pair of parentheses.
type word struct {
	text string
	end  int // its offset in the whole statement
}

type words []word

// split divides the SQL between two offsets at its commas.
func split(sql string, from, to int) []words {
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

func (w word) adjoins(next string, end int) bool {
	return w.end == end-len(next) && strings.HasSuffix(w.text, next[:1])
}

func (w word) is(keyword string) bool { return strings.EqualFold(w.text, keyword) }
func (w word) isList() bool           { return strings.HasPrefix(w.text, "(") }

// items returns the parts of a list in parentheses.
func (w word) items(sql string) []words {
	if !w.isList() {
		return nil
	}
	return split(sql, w.end-len(w.text)+1, w.end-1)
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

// parseTable reads CREATE TABLE.
func parseTable(sql string) (l layout) {
	outer := slices.Concat(split(sql, 0, len(sql))...)
	body := slices.IndexFunc(outer, word.isList)
	var keys []int
	for _, part := range outer.at(body).items(sql) {
		switch key := part.from("primary"); {
		case len(part) == 0:
		case slices.ContainsFunc([]string{"constraint", "primary", "unique", "check", "foreign"}, part[0].is):
			for _, item := range key.at(2).items(sql) {
				isNamed := func(c Column) bool { return strings.EqualFold(c.Name, item.at(0).unquoted()) }
				if i := slices.IndexFunc(l.columns, isNamed); i >= 0 && !slices.Contains(keys, i) {
					keys, l.autoincrementAt = append(keys, i), item.at(len(item)-1).end
				}
			}
		case part.from("as") != nil && part.from("as").from("stored") == nil: // The column is computed when it is read.
		default:
			c := parseColumn(part)
			if key != nil {
				keys, l.autoincrementAt = []int{len(l.columns)}, endOfKey(key)
				c.isInteger = c.isInteger && !key.at(2).is("desc")
			}
			l.columns = append(l.columns, c)
		}
		for rest := part.from("references"); rest != nil; rest = rest[1:].from("references") {
			l.parents = append(l.parents, rest.at(1).unquoted())
		}
	}
	withoutRowID := outer[body+1:].from("without") != nil
	for _, i := range keys {
		l.columns[i].Key, l.columns[i].IsRowID = true, !withoutRowID && len(keys) == 1 && l.columns[i].isInteger
	}
	if withoutRowID {
		l.stored = keys
	}
	for i := range l.columns {
		if !slices.Contains(l.stored, i) {
			l.stored = append(l.stored, i)
		}
	}
	if len(keys) != 1 || !l.columns[keys[0]].IsRowID || hasAutoincrement(sql) {
		l.autoincrementAt = 0
	}
	return l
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

func parseColumn(part words) Column {
	typeName := strings.ToLower(part.at(1).unquoted())
	has := func(s string) bool { return strings.Contains(typeName, s) }
	c := Column{
		Name: part[0].unquoted(), isInteger: typeName == "integer" && !part.at(2).isList(),
		isReal: !has("int") && (has("real") || has("floa") || has("doub")), //nolint:misspell // SQLite's own rule
	}
	value := part[1:].from("default")
	text := strings.Trim(value.at(1).text, "()")
	if text == "-" || text == "+" {
		text += value.at(2).text
	}
	integer, notInteger := strconv.ParseInt(text, 10, 64)
	real, notReal := strconv.ParseFloat(text, 64)
	switch constant := (word{text: text}); {
	case text == "", constant.is("null"):
	case notInteger == nil:
		c.missing = Value{Type: Integer, Integer: integer}
	case notReal == nil:
		c.missing = Value{Type: Real, Real: real}
	case constant.is("true"):
		c.missing = Value{Type: Integer, Integer: 1}
	case constant.is("false"):
		c.missing = Value{Type: Integer}
	default:
		c.missing = Value{Type: Text, Bytes: constant.unquoted()}
	}
	return c
}
