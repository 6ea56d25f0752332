package dbstate

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/simlib/db/postgres"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqltext"
)

// transactionIDs is the name of a pseudo-sequence in State.Sequences, whose value is the latest transaction ID.
const transactionIDs = "transaction IDs"

// spreadSequences advances each sequence by a different distance, so that a value shows which sequence it comes from.
const spreadSequences = `SELECT setval(name, nextval(name) + sign * 1009 * n) FROM (
	SELECT seqrelid::regclass AS name, sign(seqincrement)::bigint AS sign, row_number() OVER (ORDER BY seqrelid) AS n,
		CASE WHEN seqincrement > 0 THEN seqmax ELSE seqmin END::numeric -
		coalesce(pg_sequence_last_value(seqrelid), seqstart) AS room
	FROM pg_sequence JOIN pg_class ON oid = seqrelid WHERE relpersistence <> 't' OFFSET 0) sequences
	WHERE abs(room) > 1009 * (n + 1)`

const skipTransactionIDs = `DO $$BEGIN FOR i IN 1..200 LOOP PERFORM txid_current(); COMMIT; END LOOP; END$$`

// selectSnapshot returns a text such as "5:7:5": the lowest ID of an open transaction, the ID after the latest
// transaction that has ended, and the open transactions in between.
const selectSnapshot = `SELECT txid_current_snapshot();`

// selectCatalog has six results: the snapshot, tables and sequences, columns, column defaults, keys, and the start and
// increment of each sequence. A partitioned table is one table, and its partitions are left out. The queries have few
// tables, functions and casts, because a new connection spends most of its time on loading what a query names.
const selectCatalog = selectSnapshot + `
	SELECT oid, oid::regclass, relkind,
		CASE relkind WHEN 'r' THEN pg_relation_size(oid) WHEN 'S' THEN pg_sequence_last_value(oid) END
		FROM pg_class WHERE oid >= '16384' AND relkind IN ('r', 'p', 'S') AND NOT relispartition
		AND relpersistence <> 't' ORDER BY 1;
	SELECT attrelid, attnum, quote_ident(attname), CASE WHEN attidentity <> '' THEN
		pg_get_serial_sequence(attrelid::regclass::text, attname)::regclass END
		FROM pg_attribute WHERE attrelid >= '16384' AND attnum > '0' AND NOT attisdropped ORDER BY attrelid, attnum;
	SELECT adrelid, adnum, pg_get_expr(adbin, adrelid) FROM pg_attrdef;
	SELECT conrelid, unnest(conkey), confrelid, unnest(confkey) FROM pg_constraint
		WHERE conrelid >= '16384' AND contype IN ('p', 'f');
	SELECT seqrelid, seqstart, seqincrement FROM pg_sequence;`

const selectSizeOfPartitions = `SELECT coalesce(sum(pg_relation_size(relid)), 0) FROM pg_partition_tree('%s')`

// parseSnapshot returns the ID of the latest transaction that has ended, and whether an earlier one is open.
func parseSnapshot(result dbwire.Rows) (latest int64, hasOpen bool) {
	ids := strings.Split(result.Values[0][0], ":")
	return number(ids[1]) - 1, ids[0] != ids[1]
}

// latestTransaction returns the ID of the latest transaction that has written. It returns -1 if an earlier transaction
// was open at the last read, because the commit of that transaction would not change the ID.
func (r *Reader) latestTransaction() int64 {
	r.host.T.Helper()
	if r.hadOpenTransaction {
		return -1
	}
	latest, _ := parseSnapshot(r.query(selectSnapshot)[0])
	return latest
}

func number(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64) // The server sends only valid numbers.
	return n
}

// A relation is a table with the columns that are compared.
type relation struct {
	name        string // quoted by the server, as the names of the columns are
	partitioned bool
	bytes       int64
	columns     []equivalence.Column
}

const (
	maxSmallTable = 64 << 10  // A table of more bytes is read only if requests change it.
	maxTable      = 256 << 20 // Requests must not change a table of more bytes.
)

type postgresDialect struct{}

func (postgresDialect) openSession(r *Reader) *session {
	s, conn := logIn(r, control.PostgresPort, postgres.Connect)
	return &session{conn, s.Query}
}

// hasSpareConnection reports whether the server allows enough connections for the reader to keep one open.
func (postgresDialect) hasSpareConnection(r *Reader) bool {
	const defaultLimit = 100
	results := r.query("SHOW max_connections; SELECT datconnlimit FROM pg_database")
	return number(results[0].Values[0][0]) >= defaultLimit &&
		!slices.ContainsFunc(results[1].Values, func(row []string) bool { return number(row[0]) >= 0 })
}

func (postgresDialect) shiftSequences(r *Reader) {
	r.query(spreadSequences)
	r.query(skipTransactionIDs)
}

func (postgresDialect) isUnchanged(r *Reader, earlier *equivalence.State) bool {
	return r.latestTransaction() == earlier.Sequences[transactionIDs]
}

// readTables adds the tables and sequences of the database to a state. They belong to one snapshot.
func (postgresDialect) readTables(r *Reader, state *equivalence.State) {
	r.host.T.Helper()
	results := r.query("BEGIN ISOLATION LEVEL REPEATABLE READ;" + selectCatalog)
	classes := results[1].Values
	for _, row := range classes {
		if row[2] == "p" {
			row[3] = r.query(fmt.Sprintf(selectSizeOfPartitions, row[0]))[0].Values[0][0]
		}
	}
	state.Sequences = parseSequences(classes, results[5].Values)
	state.Sequences[transactionIDs], r.hadOpenTransaction = parseSnapshot(results[0])
	relations := parseTables(classes, results[2].Values, results[3].Values, results[4].Values)
	relations = withoutIgnored(relations, r.ignored)
	for _, t := range relations {
		if !r.sizesKnown && t.bytes > maxSmallTable {
			r.skippedTables = append(r.skippedTables, t.name)
		}
	}
	r.sizesKnown = true
	var sql strings.Builder
	var asked []relation
	for _, t := range relations {
		switch {
		case slices.Contains(r.skippedTables, t.name):
			sql.WriteString(t.countRows(r.before.Sequences))
			t.columns = []equivalence.Column{{Name: "the number of rows"}, {Name: "the number of changed rows"}}
		case t.bytes > maxSmallTable:
			r.requireComparable(t)
			state.Tables[t.name] = r.readInBatches(t)
			continue
		case t.bytes == 0:
			state.Tables[t.name] = t.table(nil)
			continue
		default:
			sql.WriteString(t.selectRows() + ";")
		}
		asked = append(asked, t)
	}
	for i, result := range r.query(sql.String() + "COMMIT") {
		state.Tables[asked[i].name] = asked[i].table(result.Values)
	}
}

// readInBatches reads a large table. A server can send only a few megabytes at once.
func (r *Reader) readInBatches(t relation) equivalence.Table {
	r.host.T.Helper()
	r.query("DECLARE batches NO SCROLL CURSOR FOR " + t.selectRows())
	var values [][]string
	for count, more := 16, true; more; {
		batch, bytes := r.query(fmt.Sprintf("FETCH %d batches", count))[0].Values, 1
		for _, row := range batch {
			for _, value := range row {
				bytes += len(value) + len("size and header") // an estimate of the protocol's overhead for a value
			}
		}
		values, more = append(values, batch...), len(batch) == count
		count = max(1, min(4*count, count*(1<<20)/bytes))
	}
	r.query("CLOSE batches")
	return t.table(values)
}

// source returns the table as a FROM clause names it, without the tables that inherit from it.
func (t relation) source() string {
	if t.partitioned {
		return t.name
	}
	return "ONLY " + t.name
}

// selectRows returns the query for the rows of a table. It puts a character before each value, to distinguish the text
// "NULL" from NULL.
func (t relation) selectRows() string {
	var values []string
	for _, column := range t.columns {
		values = append(values, "'=' || t."+column.Name+"::text")
	}
	return "SELECT " + strings.Join(values, ", ") + " FROM " + t.source() + " t"
}

// countRows returns a query that counts all rows of a table, and the rows that were written since an earlier state.
// earlier has the sequences of that state, or is nil.
func (t relation) countRows(earlier map[string]int64) string {
	changed := "0"
	if latest, ok := earlier[transactionIDs]; ok {
		changed = fmt.Sprintf("count(*) FILTER (WHERE age(xmin) < age('%d'::xid))", uint32(latest))
	}
	return fmt.Sprintf("SELECT '=' || count(*), '=' || %s FROM %s;", changed, t.source())
}

func (t relation) table(values [][]string) equivalence.Table {
	table := equivalence.Table{Columns: t.columns, Rows: make([]equivalence.Row, len(values))}
	for i, texts := range values {
		table.Rows[i].Values = make([]equivalence.Value, len(texts))
		for column, text := range texts {
			text, isSet := strings.CutPrefix(text, "=")
			table.Rows[i].Values[column] = equivalence.Value{Text: decodeBytea(text), Null: !isSet}
		}
	}
	return table
}

// decodeBytea returns the text that a bytea holds, and any other value as it is. Values are compared word by word, and
// in hexadecimal a document is a single word, so one timestamp in it would make all of it look random.
func decodeBytea(value string) string {
	const minBytes = 16 // Fewer random bytes may be text by chance.
	if digits, ok := strings.CutPrefix(value, `\x`); ok && len(digits) >= 2*minBytes {
		if decoded, err := hex.DecodeString(digits); err == nil && sqltext.IsText(decoded) {
			return string(decoded)
		}
	}
	return value
}

func withoutIgnored(relations []relation, ignored nameFilter) (compared []relation) {
	unquote := strings.NewReplacer(`"`, "").Replace
	for _, t := range relations {
		whole := ignored.matches(unquote(t.name))
		t.columns = slices.DeleteFunc(t.columns, func(column equivalence.Column) bool {
			return ignored.matches(unquote(t.name + "." + column.Name))
		})
		if !whole && len(t.columns) > 0 {
			compared = append(compared, t)
		}
	}
	return compared
}

// parseSequences returns the latest value of each sequence. An unused sequence gets the number just before its start.
func parseSequences(classes, sequences [][]string) map[string]int64 {
	unused, latest := map[string]int64{}, map[string]int64{}
	for _, row := range sequences {
		unused[row[0]] = number(row[1]) - int64(cmp.Compare(number(row[2]), 0))
	}
	for _, row := range classes {
		if row[2] == "S" && row[3] == "NULL" {
			latest[row[1]] = unused[row[0]]
		} else if row[2] == "S" {
			latest[row[1]] = number(row[3])
		}
	}
	return latest
}

// parseTables reads four results of selectCatalog.
func parseTables(classes, attributes, defaults, constraints [][]string) []relation {
	type columnID struct{ table, number string }
	sources, references, keys := map[columnID]string{}, map[columnID]columnID{}, map[columnID]bool{}
	for _, row := range attributes {
		if row[3] != "NULL" {
			sources[columnID{row[0], row[1]}] = row[3]
		}
	}
	for _, row := range defaults {
		if name, ok := strings.CutPrefix(row[2], "nextval('"); ok {
			sources[columnID{row[0], row[1]}] = strings.TrimSuffix(name, "'::regclass)")
		}
	}
	for _, row := range constraints {
		if id := (columnID{row[0], row[1]}); row[3] == "NULL" {
			keys[id] = true
		} else {
			references[id] = columnID{row[2], row[3]}
		}
	}
	columns := map[string][]equivalence.Column{}
	for _, row := range attributes {
		id := columnID{row[0], row[1]}
		columns[id.table] = append(columns[id.table],
			equivalence.Column{Name: row[2], Key: keys[id], Sequence: sources[referencedColumn(references, id)]})
	}
	var relations []relation
	for _, row := range classes {
		if row[2] != "S" {
			relations = append(relations, relation{row[1], row[2] == "p", number(row[3]), columns[row[0]]})
		}
	}
	return relations
}
