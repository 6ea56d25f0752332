package dbstate

import (
	"encoding/hex"
	"fmt"
	"math"
	"net"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/simlib/db/mysql"
)

// userDatabases is an SQL condition that excludes the server's own databases.
const userDatabases = " table_schema NOT IN ('mysql', 'information_schema', 'performance_schema', 'sys')"

// selectMySQLCatalog has three results: tables, columns and foreign keys. Its first statement turns off MySQL's cache
// of statistics, whose AUTO_INCREMENT counters may be a day old.
const selectMySQLCatalog = `/*!80003 SET SESSION information_schema_stats_expiry = 0 */ /*M! DO 0 */;
	SELECT table_schema, table_name, table_type, auto_increment FROM information_schema.tables
		WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED', 'SEQUENCE') AND` + userDatabases + ` ORDER BY 1, 2;
	SELECT table_schema, table_name, column_name, column_key, extra, data_type, column_default
		FROM information_schema.columns WHERE` + userDatabases + ` ORDER BY ordinal_position;
	SELECT table_schema, table_name, column_name, referenced_table_schema, referenced_table_name, referenced_column_name
		FROM information_schema.key_column_usage WHERE referenced_table_name IS NOT NULL AND` + userDatabases + `
		ORDER BY 1, 2, 3, 4, 5, 6`

// mysqlCatalog is the schema of all databases of a server.
type mysqlCatalog struct {
	tables   []relation        // with unquoted names of tables and columns
	sources  map[string]string // the quoted name of each table
	counters []mysqlCounter
}

// mysqlCounter is the AUTO_INCREMENT of a table, or a sequence of MariaDB.
type mysqlCounter struct {
	name        string // of the table or the sequence
	isSequence  bool
	latest, max int64
}

// largestValues has the maxima of the signed integer types that are smaller than bigint.
var largestValues = map[string]int64{
	"tinyint": math.MaxInt8, "smallint": math.MaxInt16, "mediumint": 1<<23 - 1, "int": math.MaxInt32,
}

var nextValue = regexp.MustCompile("^nextval\\(`(.+)`\\.`(.+)`\\)$")

func backquote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

// parseMySQLCatalog reads the results of selectMySQLCatalog. own is the name of the service's database. Tables of other
// databases get their database's name as a prefix.
func parseMySQLCatalog(own string, tables, columns, foreignKeys [][]string) mysqlCatalog {
	type columnID struct{ table, name string }
	nameOf := func(row []string) string { return strings.TrimPrefix(row[0]+".", own+".") + row[1] }
	references, sequences, largest := map[columnID]columnID{}, map[columnID]string{}, map[string]int64{}
	for _, row := range foreignKeys {
		references[columnID{nameOf(row), row[2]}] = columnID{nameOf(row[3:]), row[5]}
	}
	for _, row := range columns {
		if id := (columnID{nameOf(row), row[2]}); strings.Contains(row[4], "auto_increment") {
			sequences[id], largest[id.table] = id.table, largestValues[row[5]]
		} else if match := nextValue.FindStringSubmatch(row[6]); match != nil {
			sequences[id] = nameOf(match[1:])
		}
	}
	columnsOf := map[string][]equivalence.Column{}
	for _, row := range columns {
		id := columnID{nameOf(row), row[2]}
		columnsOf[id.table] = append(columnsOf[id.table], equivalence.Column{
			Name: id.name, Key: row[3] == "PRI", Sequence: sequences[referencedColumn(references, id)],
		})
	}
	catalog := mysqlCatalog{sources: map[string]string{}}
	for _, row := range tables {
		name, isSequence := nameOf(row), row[2] == "SEQUENCE"
		catalog.sources[name] = backquote(row[0]) + "." + backquote(row[1])
		if !isSequence {
			catalog.tables = append(catalog.tables, relation{name: name, columns: columnsOf[name]})
		}
		if limit, counts := largest[name]; counts || isSequence {
			if limit == 0 {
				limit = math.MaxInt64
			}
			catalog.counters = append(catalog.counters, mysqlCounter{name, isSequence, max(number(row[3])-1, 0), limit})
		}
	}
	return catalog
}

type mysqlDialect struct{}

func (mysqlDialect) openSession(r *Reader) *session {
	r.host.T.Helper()
	s, conn := logIn(r, control.MySQLPort, mysql.Connect)
	return &session{mysqlConn{conn, s}, s.Query}
}

// hasSpareConnection returns false, so the reader does not stay connected: a new session of MySQL is cheap.
func (m mysqlDialect) hasSpareConnection(*Reader) bool { return false }

// mysqlConn logs out when it is closed. The server would log a warning otherwise.
type mysqlConn struct {
	net.Conn
	session *mysql.Session
}

func (c mysqlConn) Close() error { return c.session.Close() }

func (m mysqlDialect) readCatalog(r *Reader) mysqlCatalog {
	r.host.T.Helper()
	results := r.query(selectMySQLCatalog)
	catalog := parseMySQLCatalog(r.Service.SQL.Database, results[0].Values, results[1].Values, results[2].Values)
	for i, counter := range catalog.counters {
		if counter.isSequence { // The server tells only how far it has reserved values.
			row := r.query("SELECT next_not_cached_value - 1, IF(increment < 0, minimum_value, maximum_value) FROM " +
				catalog.sources[counter.name])[0].Values[0]
			catalog.counters[i].latest, catalog.counters[i].max = number(row[0]), number(row[1])
		}
	}
	return catalog
}

// shiftSequences advances each counter by a different distance, so that a value reveals which counter it comes from.
func (m mysqlDialect) shiftSequences(r *Reader) {
	r.host.T.Helper()
	catalog := m.readCatalog(r)
	for i, counter := range catalog.counters {
		const step = 1009
		source, next := catalog.sources[counter.name], counter.latest+step*int64(i+1)
		switch {
		case next >= counter.max-step:
		case counter.isSequence:
			r.query(fmt.Sprintf("DO SETVAL(%s, %d)", source, next))
		default:
			r.query(fmt.Sprintf("ALTER TABLE %s AUTO_INCREMENT = %d", source, next))
		}
	}
}

// isUnchanged returns false, because MySQL has no cheap and sure way to tell that nothing was committed.
func (m mysqlDialect) isUnchanged(*Reader, *equivalence.State) bool { return false }

// readTables adds the tables and counters of all databases to a state. The tables belong to one snapshot.
func (m mysqlDialect) readTables(r *Reader, state *equivalence.State) {
	r.host.T.Helper()
	catalog := m.readCatalog(r)
	state.Sequences = map[string]int64{}
	for _, counter := range catalog.counters {
		state.Sequences[counter.name] = counter.latest
	}
	tables := withoutIgnored(catalog.tables, r.ignored)
	sql := "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; START TRANSACTION WITH CONSISTENT SNAPSHOT"
	for _, t := range tables {
		sql += ";" + mySQLChecksumQuery(t, catalog.sources[t.name])
	}
	isFirst := r.before.Tables == nil
	if isFirst {
		r.checksums = map[string]string{}
	}
	for i, result := range r.query(sql) {
		t, row := tables[i], result.Values[0]
		count, checksum := row[0], row[2]
		t.bytes = number(row[1])
		if !r.sizesKnown && t.bytes > maxSmallTable {
			r.skippedTables = append(r.skippedTables, t.name)
		}
		if isFirst {
			r.checksums[t.name] = checksum
		}
		if slices.Contains(r.skippedTables, t.name) {
			state.Tables[t.name] = summaryOf(count, checksum != r.checksums[t.name])
		} else {
			state.Tables[t.name] = t.table(m.readRows(r, t, catalog.sources[t.name], number(count)))
		}
	}
	r.sizesKnown = true
	r.query("COMMIT")
}

// summaryOf returns a one-row substitute for a large table whose rows are counted but not read.
func summaryOf(count string, hasChanged bool) equivalence.Table {
	t := relation{columns: []equivalence.Column{{Name: "the number of rows"}, {Name: "whether rows have changed"}}}
	return t.table([][]string{{"=" + count, fmt.Sprint("=", hasChanged)}})
}

// mysqlValues returns the SQL expressions for the columns of a table. They put a character before each value, to
// distinguish the text "NULL" from NULL.
func mysqlValues(t relation) (values []string) {
	for _, column := range t.columns {
		values = append(values, "CONCAT('=', "+backquote(column.Name)+")")
	}
	return values
}

// mySQLChecksumQuery returns the query for a table's number of rows, their bytes and a checksum. The server's own
// statistics lag behind.
func mySQLChecksumQuery(t relation, source string) string {
	var sizes, checksums []string
	for _, value := range mysqlValues(t) {
		sizes = append(sizes, "IFNULL(LENGTH("+value+"), 0) + 4")
		checksums = append(checksums, "IFNULL(CRC32("+value+"), -1)")
	}
	return fmt.Sprintf("SELECT COUNT(*), IFNULL(SUM(%s), 0), SUM(CRC32(CONCAT_WS(' ', %s))) FROM %s",
		strings.Join(sizes, " + "), strings.Join(checksums, ", "), source)
}

// readRows reads a table in batches, because a server can send only a few megabytes at once. Within a snapshot, the
// same query has its rows in the same order.
func (m mysqlDialect) readRows(r *Reader, t relation, source string, count int64) (rows [][]string) {
	const batchBytes = 1 << 20
	r.host.T.Helper()
	r.requireComparable(t)
	batch := max(1, count*batchBytes/max(t.bytes, 1))
	for offset := int64(0); offset < count; offset += batch {
		sql := fmt.Sprintf("SELECT %s FROM %s LIMIT %d, %d", strings.Join(mysqlValues(t), ", "), source, offset, batch)
		rows = append(rows, r.query(sql)[0].Values...)
	}
	for _, row := range rows {
		for i, value := range row {
			if text, ok := strings.CutPrefix(value, "="); ok {
				row[i] = "=" + asText(text)
			}
		}
	}
	return rows
}

// asText writes a binary value in hexadecimal, so that a UUID of 16 bytes is one word.
func asText(value string) string {
	isBinary := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	if utf8.ValidString(value) && !strings.ContainsFunc(value, isBinary) {
		return value
	}
	return "0x" + hex.EncodeToString([]byte(value))
}
