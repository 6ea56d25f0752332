package dbstate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

// Saved is a copy of all tables, sequences and keys of a cluster, including the data that is not compared.
type Saved struct {
	*Reader
	State         equivalence.State
	err           error // the first error of saving or restoring
	restoreTables func() error
	keys          [][]string // the result of saveKeys for each Redis
}

// savedParts has the tables and sequences of a server. Their copies are temporary tables of the reader's session.
type savedParts struct {
	*Reader
	err       error
	parts     []savedPart
	checksums [][]string // for each part
}

// savedPart has the SQL for a table or a sequence.
type savedPart struct {
	name     string
	checksum string // selects one row, which for a table begins with the number of its rows
	reset    string // empties a table, or sets a sequence
	// save copies the rows of a table, and fill inserts them again. Both are empty for a sequence.
	save, fill string
}

// Lua scripts that dump and restore all keys of a Redis.
const (
	saveKeys = `local all, db = {}, 0
while not redis.pcall('SELECT', db).err do
	for _, key in ipairs(redis.call('KEYS', '*')) do
		all[#all + 1] = {db, key, redis.call('PTTL', key) + 1, redis.call('DUMP', key)}
	end
	db = db + 1
end
return all`
	restoreKeys = `redis.call('FLUSHALL')
for i = 1, #ARGV, 4 do
	redis.call('SELECT', ARGV[i])
	redis.call('RESTORE', ARGV[i + 1], ARGV[i + 2], ARGV[i + 3])
end
return 0`
)

// Save copies the current data, whose state was just read.
func (r *Reader) Save(state equivalence.State) *Saved {
	r.saves++
	d := &Saved{Reader: r, State: state, restoreTables: r.db.save(r)}
	for _, server := range r.Service.Redis {
		d.keys = append(d.keys, d.eval(server, saveKeys, nil))
	}
	return d
}

// Restore puts the data back.
func (d *Saved) Restore() error {
	for i, server := range d.Service.Redis {
		d.eval(server, restoreKeys, d.keys[i])
	}
	d.ForgetCalls() // drops the recorded calls to fakes of external hosts
	if d.err == nil {
		d.err = d.restoreTables()
	}
	if d.err != nil {
		return fmt.Errorf("the data cannot be restored: %w", d.err)
	}
	return nil
}

// copies returns the prefix of the names of the temporary tables that the latest Save has created.
func (r *Reader) copies() string { return fmt.Sprint("windtunnel_saved", r.saves) }

// saveParts copies tables and sequences, and returns a function that restores them. It skips the large tables in
// r.skippedTables: if a request changes such a table, the whole check restarts.
func (r *Reader) saveParts(parts []savedPart) (restore func() error) {
	d := &savedParts{Reader: r}
	d.parts = slices.DeleteFunc(parts, func(p savedPart) bool { return slices.Contains(r.skippedTables, p.name) })
	d.checksums = d.readChecksums("")
	for i, checksum := range d.checksums {
		if p := d.parts[i]; p.save != "" && checksum[0] != "0" {
			d.ask(p.save)
			d.parts[i].reset += ";" + p.fill
		}
	}
	return d.restore
}

// readChecksums returns the checksums of all parts, or nil after an error. first is SQL to run before they are read.
// Each of its statements must end with a semicolon.
func (d *savedParts) readChecksums(first string) (checksums [][]string) {
	var sql strings.Builder
	for _, p := range d.parts {
		sql.WriteString(";" + p.checksum)
	}
	if results := d.ask(first + "SELECT 1" + sql.String()); d.err == nil {
		for _, result := range results[len(results)-len(d.parts):] {
			checksums = append(checksums, result.Values[0])
		}
	}
	return checksums
}

// restore rewrites the tables and sequences that have changed. In MySQL this fires triggers, which may change other
// tables, so it repeats until all checksums match.
func (d *savedParts) restore() error {
	const maxRounds = 4
	sql, name := "", ""
	for range maxRounds {
		checksums := d.readChecksums(sql)
		sql = ""
		for i, checksum := range checksums {
			if !slices.Equal(checksum, d.checksums[i]) {
				sql, name = sql+d.parts[i].reset+";", d.parts[i].name
			}
		}
		if d.err != nil || sql == "" {
			return d.err
		}
	}
	return fmt.Errorf("%s keeps changing", name)
}

func (d *savedParts) ask(sql string) (results []dbwire.Rows) {
	if d.err == nil {
		results, d.err = d.session.ask(sql)
	}
	return results
}

func (d *Saved) eval(server Server, script string, args []string) (reply []string) {
	if d.err == nil {
		reply, d.err = evalRedis(server, script, args...)
	}
	return reply
}

// With session_replication_role = replica, the session fires no triggers and checks no foreign keys.
const preparePostgresRestore = `SET session_replication_role = replica; SET lock_timeout = '5s';
	CREATE TEMP TABLE %s (part int, content text);
	SELECT oid::regclass, reltype::regtype, (SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
		WHERE attrelid = c.oid AND attnum > '0' AND NOT attisdropped AND attgenerated = '')
		FROM pg_class c WHERE oid >= '16384' AND relkind = 'r' AND relpersistence <> 't' ORDER BY c.oid;
	SELECT oid::regclass, oid FROM pg_class WHERE relkind = 'S' AND relpersistence <> 't' ORDER BY 2`

func (postgresDialect) save(r *Reader) (restore func() error) {
	var parts []savedPart
	copies := r.copies()
	results := r.query(fmt.Sprintf(preparePostgresRestore, copies))
	for i, row := range results[0].Values {
		name, rowType, columns := row[0], row[1], row[2]
		parts = append(parts, savedPart{
			name: name, reset: "DELETE FROM ONLY " + name,
			checksum: "SELECT count(*), sum(hashtext(ROW(t.*)::text)) FROM ONLY " + name + " t",
			save:     fmt.Sprintf("INSERT INTO %s SELECT %d, ROW(t.*)::text FROM ONLY %s t", copies, i, name),
			fill: fmt.Sprintf("INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE SELECT %[2]s FROM "+
				"unnest(ARRAY(SELECT content::%s FROM %s WHERE part = %d))", name, columns, rowType, copies, i),
		})
	}
	for _, row := range results[1].Values {
		p := savedPart{name: row[0], checksum: "SELECT last_value, is_called FROM " + row[0]}
		values := r.query(p.checksum)[0].Values[0]
		p.reset = fmt.Sprintf("SELECT setval(%s, %s, '%s')", row[1], values[0], values[1])
		parts = append(parts, p)
	}
	return r.saveParts(parts)
}

const prepareMySQLRestore = `SET foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO', lock_wait_timeout = 5,
		innodb_lock_wait_timeout = 5;
	SELECT table_schema, table_name, column_name, QUOTE(table_schema), QUOTE(table_name) FROM information_schema.columns
		WHERE IFNULL(generation_expression, '') = '' AND` + userDatabases + ` ORDER BY ordinal_position`

// save does not restore the sequences of MariaDB. That is harmless, because runs are compared up to a renaming of IDs.
func (m mysqlDialect) save(r *Reader) (restore func() error) {
	var parts []savedPart
	copies := r.copies()
	catalog, columns, conditions := m.readCatalog(r), map[string][]string{}, map[string]string{}
	for _, row := range r.query(prepareMySQLRestore)[0].Values {
		source := backquote(row[0]) + "." + backquote(row[1])
		columns[source] = append(columns[source], backquote(row[2]))
		conditions[source] = "table_schema = " + row[3] + " AND table_name = " + row[4]
	}
	for i, t := range catalog.tables {
		source := catalog.sources[t.name]
		list := strings.Join(columns[source], ", ")
		parts = append(parts, savedPart{
			name: t.name, checksum: mySQLChecksumQuery(t, source), reset: "DELETE FROM " + source,
			save: fmt.Sprintf("CREATE TEMPORARY TABLE %s_%d SELECT %s FROM %s", copies, i, list, source),
			fill: fmt.Sprintf("INSERT INTO %s (%s) SELECT * FROM %s_%d", source, list, copies, i),
		})
	}
	for _, counter := range catalog.counters {
		if source := catalog.sources[counter.name]; !counter.isSequence {
			parts = append(parts, savedPart{
				name: counter.name, reset: fmt.Sprintf("ALTER TABLE %s AUTO_INCREMENT = %d", source, counter.latest+1),
				checksum: "SELECT IFNULL(auto_increment, 1) FROM information_schema.tables WHERE " + conditions[source],
			})
		}
	}
	return r.saveParts(parts)
}
