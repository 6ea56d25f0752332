package sqlitefile

import (
	"bytes"
	"math"
	"slices"
	"strings"
)

// Object is a row of sqlite_schema.
type Object struct {
	Type        string // table, index, view or trigger
	Name, Table string
	SQL         string
	root        int64 // the page of its tree; 0 for a view, a trigger or a virtual table
}

// IsVirtual reports whether o is a table of a module such as FTS5, which keeps its data in shadow tables.
func (o Object) IsVirtual() bool { return o.Type == "table" && o.root == 0 }

func (o Object) hasRows() bool { return o.Type == "table" && o.root != 0 }

// Table is a table with its rows.
type Table struct {
	Name    string
	Columns []Column
	Rows    [][]Value
	Parents []string // the tables to which its foreign keys refer
	Owner   string   // the virtual table whose shadow table it is, if any
	// LastRowID is the highest value that the INTEGER PRIMARY KEY has had, or 0. A new row gets an ID above it.
	LastRowID int64
}

const sequenceTable = "sqlite_sequence"

// Schema returns the objects of the database.
func (m Image) Schema() (all []Object, _ error) {
	if len(m) == 0 {
		return nil, nil
	}
	r := treeReader{Image: m}
	r.walk(1, func(_ int64, v []Value) {
		v = append(v, make([]Value, max(0, 5-len(v)))...)
		if v[0].Type != Text {
			r.err = errDamaged
		}
		all = append(all, Object{v[0].Bytes, v[1].Bytes, v[2].Bytes, v[4].Bytes, v[3].Integer})
	})
	return all, r.err
}

// Tables returns the tables that store rows, except SQLite's internal tables.
func (m Image) Tables() (all []Table, _ error) {
	schema, err := m.Schema()
	r, sequences := treeReader{Image: m, err: err}, map[string]int64{}
	for _, o := range schema {
		switch {
		case r.err != nil || !o.hasRows():
		case o.Name == sequenceTable:
			for _, row := range r.table(schema, o).Rows {
				if len(row) == 2 {
					sequences[row[0].Bytes] = row[1].Integer
				}
			}
		case !strings.HasPrefix(o.Name, "sqlite_"):
			t := r.table(schema, o)
			t.Owner = ownerOf(schema, t)
			all = append(all, t)
		}
	}
	for i, t := range all {
		all[i].LastRowID = max(t.LastRowID, sequences[t.Name])
	}
	return all, r.err
}

// shadowTables lists the tables in which the modules of SQLite keep their data. Each entry has the suffix of the name,
// and the beginning of the list of columns.
func shadowTables(module string) []string {
	switch module {
	case "fts3", "fts4":
		return []string{
			"_content docid c0", "_segments blockid block", "_segdir level idx", "_docsize docid size",
			"_stat id value",
		}
	case "fts5":
		return []string{"_content id c0", "_data id block", "_idx segid term", "_docsize id sz", "_config k v"}
	case "rtree", "rtree_i32", "geopoly":
		return []string{"_node nodeno data", "_parent nodeno parentnode", "_rowid rowid nodeno"}
	}
	return nil
}

// ownerOf returns the virtual table whose data a table holds, or "". The name alone does not tell: a user may have a
// table posts_stat beside the full-text index posts.
func ownerOf(schema []Object, t Table) string {
	signature := t.Name
	for _, c := range t.Columns {
		signature += " " + c.Name
	}
	for _, o := range schema {
		if !o.IsVirtual() {
			continue
		}
		module := splitAtCommas(o.SQL, 0, len(o.SQL))[0].from("using").at(1).unquoted()
		for _, shadow := range shadowTables(lower(module)) {
			if strings.HasPrefix(signature, o.Name+shadow) {
				return o.Name
			}
		}
	}
	return ""
}

// layoutOf returns the layout of a table that has rows.
func (m Image) layoutOf(schema []Object, o Object) layout {
	r, root := treeReader{Image: m}, uint32(o.root) // The walk of the tree reports a damaged root.
	return parseTable(o.SQL, storage{
		hasRowIDs: r.page(root)[headerOffset(root)]&hasRowIDs != 0,
		hasAutoIndex: slices.ContainsFunc(schema, func(index Object) bool {
			return index.Type == "index" && index.Table == o.Name && index.SQL == ""
		}),
	})
}

func (r *treeReader) table(schema []Object, o Object) Table {
	l := r.layoutOf(schema, o)
	t := Table{Name: o.Name, Columns: l.columns, Parents: l.parents}
	r.walk(uint32(o.root), func(rowID int64, record []Value) {
		row := make([]Value, len(l.columns))
		for at, i := range l.recordOrder {
			c := l.columns[i]
			row[i] = c.defaultValue
			if at < len(record) {
				row[i] = record[at]
			}
			if c.IsRowID && row[i].Type == Null { // A record has NULL in place of its rowid.
				row[i], t.LastRowID = Value{Type: Integer, Integer: rowID}, max(t.LastRowID, rowID)
			}
			if c.affinity == realAffinity && row[i].Type == Integer { // SQLite stores 2.0 as 2, to save space.
				row[i] = Value{Type: Real, Real: float64(row[i].Integer)}
			}
		}
		t.Rows = append(t.Rows, row)
	})
	return t
}

// HasRowID reports whether the table has an INTEGER PRIMARY KEY.
func (t Table) HasRowID() bool {
	return slices.ContainsFunc(t.Columns, func(c Column) bool { return c.IsRowID })
}

// WithShiftedRowIDs returns an image in which the next ID of each INTEGER PRIMARY KEY has jumped ahead, by a different
// distance for each table. For that, all these keys get AUTOINCREMENT. Some pages stay unused, which only an integrity
// check notices.
func (m Image) WithShiftedRowIDs() (Image, error) {
	const step = 1009
	tables, err := m.Tables()
	tables = slices.DeleteFunc(tables, func(t Table) bool { return !t.HasRowID() || t.Owner != "" })
	if err != nil || len(tables) == 0 {
		return m, err
	}
	text := func(s string) Value { return Value{Type: Text, Bytes: s} }
	var sequences, objects [][]Value
	for i, t := range tables {
		last := t.LastRowID
		if last < math.MaxInt64/2 {
			last += step * int64(i+1)
		}
		sequences = append(sequences, []Value{text(t.Name), {Type: Integer, Integer: last}})
	}
	schema, _ := m.Schema() // Tables has already read the schema without an error.
	m = bytes.Clone(m)
	m.setField(autoVacuumField, 0) // Auto-vacuum's pointer maps would lack the new pages.
	m.setField(incrementalVacuumField, 0)
	schema = slices.DeleteFunc(schema, func(o Object) bool { return o.Name == sequenceTable })
	root := m.addPage()
	m.writeTree(root, sequences)
	own := Object{"table", sequenceTable, sequenceTable, "CREATE TABLE " + sequenceTable + "(name,seq)", int64(root)}
	for _, o := range append(schema, own) {
		isShifted := slices.ContainsFunc(tables, func(t Table) bool { return t.Name == o.Name })
		if at := m.layoutOf(schema, o).autoincrementAt; at > 0 && isShifted && o.hasRows() {
			o.SQL = o.SQL[:at] + " AUTOINCREMENT" + o.SQL[at:]
		}
		sql := text(o.SQL)
		if o.SQL == "" {
			sql.Type = Null
		}
		page := Value{Type: Integer, Integer: o.root}
		objects = append(objects, []Value{text(o.Type), text(o.Name), text(o.Table), page, sql})
	}
	m.writeTree(1, objects)
	return m, nil
}
