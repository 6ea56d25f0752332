package dbstate

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqlite"
)

// sqliteDialect reads and restores an SQLite database through the cluster's host, which has the database file.
type sqliteDialect struct{ noServer }

// ReadSQLite returns the content of an SQLite file, which the cluster addresses by the name of a node. It leaves out
// the rows of the omitted tables, and of tables with more than maxBytes.
func (h *Host) ReadSQLite(node string, maxBytes int, omitted []string) (content sqlite.Content, _ error) {
	reply, err := h.Send(control.Request{Action: control.ReadSQLite, Node: node, Number: maxBytes, Args: omitted})
	if reply.Error != "" {
		return content, errors.New(reply.Error)
	} else if err != nil {
		return content, err
	}
	err = json.Unmarshal(reply.Output, &content)
	return content, err
}

func (sqliteDialect) read(r *Reader, maxBytes int) sqlite.Content {
	content, err := r.host.ReadSQLite(r.Service.SQL.Node, maxBytes, r.skippedTables)
	if err != nil {
		r.host.T.Fatalf("cluster: read %v", err)
	}
	return content
}

func (d sqliteDialect) catalog(r *Reader) *control.Catalog {
	return &control.Catalog{Definitions: d.read(r, 0).Definitions}
}

// readTables adds all tables to state. A table that the first read finds large (Reader.skippedTables) is represented
// only by its number of rows, and by whether its checksum has changed.
func (d sqliteDialect) readTables(r *Reader, state *equivalence.State) {
	maxBytes, isFirst := maxTable, r.before.Tables == nil
	if !r.sizesKnown { // the large tables are not identified yet
		maxBytes = maxSmallTable
	}
	if isFirst {
		r.checksums = map[string]string{}
	}
	content := d.read(r, maxBytes)
	for _, name := range content.Indexes {
		if isFirst && !r.ignored.matches(name) {
			records.Gap.Send("the index of the virtual table "+name, "if no table has its text, store it in one")
		}
	}
	for _, t := range content.Tables {
		whole := relation{name: t.Name, bytes: t.Bytes, columns: slices.Clone(t.Columns)}
		compared := withoutIgnored([]relation{whole}, r.ignored)
		if !r.sizesKnown && t.Bytes > maxSmallTable {
			r.skippedTables = append(r.skippedTables, t.Name)
		}
		checksum := strconv.Itoa(int(t.Checksum))
		if isFirst {
			r.checksums[t.Name] = checksum
		}
		switch {
		case compared == nil:
		case slices.Contains(r.skippedTables, t.Name):
			state.Tables[t.Name] = summaryOf(strconv.FormatInt(t.Count, 10), checksum != r.checksums[t.Name])
		default:
			r.requireComparable(compared[0])
			state.Tables[t.Name] = withColumns(t.Table, compared[0].columns)
		}
	}
	state.Sequences, r.sizesKnown = content.Sequences, true
}

// withColumns returns a table with some of its columns, and with binary values as text.
func withColumns(t equivalence.Table, columns []equivalence.Column) equivalence.Table {
	for i, row := range t.Rows {
		t.Rows[i].Values = nil
		for at, v := range row.Values {
			v.Text = asText(v.Text)
			if slices.Contains(columns, t.Columns[at]) {
				t.Rows[i].Values = append(t.Rows[i].Values, v)
			}
		}
	}
	return equivalence.Table{Columns: columns, Rows: t.Rows}
}

// change asks the host for an action that changes the database. The host declines (Reply.Absent) while the service
// under test has a transaction open, so change retries.
func (sqliteDialect) change(r *Reader, action control.Action, number int) error {
	const maxTries, pause = 100, 47 * time.Millisecond // An odd pause does not stay in step with a periodic worker.
	for range maxTries {
		reply, err := r.host.Send(control.Request{Action: action, Node: r.Service.SQL.Node, Number: number})
		if err != nil || !reply.Absent {
			return err
		}
		time.Sleep(pause)
	}
	return errors.New("the service keeps a transaction or a cursor open")
}

// shiftSequences makes the next rowids of each table jump ahead, so that a rowid can be told from other numbers.
func (d sqliteDialect) shiftSequences(r *Reader) {
	if err := d.change(r, control.ShiftSQLite, 0); err != nil {
		r.host.T.Fatalf("cluster: new rowids cannot be told from other numbers: %v", err)
	}
}

func (d sqliteDialect) save(r *Reader) (restore func() error) {
	reply, err := r.host.Send(control.Request{Action: control.SaveSQLite, Node: r.Service.SQL.Node})
	return func() error {
		if err != nil {
			return err
		}
		return d.change(r, control.RestoreSQLite, reply.Code)
	}
}
