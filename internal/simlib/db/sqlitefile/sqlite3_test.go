package sqlitefile

import (
	"bufio"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// shell is a running sqlite3 program, which has one connection to the database at path.
type shell struct {
	t      *testing.T
	path   string
	input  io.Writer
	output *bufio.Scanner
}

func openShell(t *testing.T, path string) shell {
	need.Linux(t) // Other systems do not let a test change a file that is open.
	need.Program(t, "sqlite3")
	command := exec.Command("sqlite3", "-batch", "-init", os.DevNull, path)
	input, err := command.StdinPipe()
	require.NoError(t, err)
	output, err := command.StdoutPipe()
	require.NoError(t, err)
	command.Stderr = command.Stdout
	require.NoError(t, command.Start())
	t.Cleanup(func() { input.Close(); command.Wait() })
	lines := bufio.NewScanner(output)
	lines.Buffer(nil, 1<<24)
	return shell{t, path, input, lines}
}

// run returns the lines that statements print.
func (s shell) run(sql string) (lines []string) {
	_, err := fmt.Fprintf(s.input, "%s;\nSELECT 'the end';\n", sql)
	require.NoError(s.t, err)
	for s.output.Scan() && s.output.Text() != "the end" {
		// "rror" matches both "Error" and "error".
		require.NotContains(s.t, s.output.Text(), "rror", "%.300s", sql)
		lines = append(lines, s.output.Text())
	}
	return lines
}

func (s shell) files() Files {
	read := func(suffix string) []byte {
		data, _ := os.ReadFile(s.path + suffix) // A missing file is empty.
		return data
	}
	return Files{read(""), read(JournalSuffix), read(LogSuffix), read(LogIndexSuffix)}
}

// committed returns the committed content of the database, as this package reads it from the files.
func (s shell) committed() Image {
	image, err := s.files().Committed()
	require.NoError(s.t, err)
	return image
}

// replace overwrites the files of the open database, so that it has the given content.
func (s shell) replace(content Image) {
	f, err := s.files().Replaced(content)
	require.NoError(s.t, err)
	for suffix, data := range map[string][]byte{
		"": f.Main, JournalSuffix: f.Journal, LogSuffix: f.Log, LogIndexSuffix: f.LogIndex,
	} {
		require.NoError(s.t, os.WriteFile(s.path+suffix, data, 0o600))
	}
}

// rows returns what SQLite has in the stored columns of its tables, sorted.
func (s shell) rows() (all []string) {
	const format = "CASE typeof(%[1]s) WHEN 'blob' THEN hex(%[1]s) WHEN 'real' THEN printf('%%.3f', %[1]s) " +
		"ELSE ifnull(%[1]s, 'NULL') END"
	quote := func(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
	for _, table := range s.run("SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0 " +
		"AND name NOT LIKE 'sqlite%'") {
		cells := []string{"'" + table + "'"}
		for _, column := range s.run("SELECT name FROM pragma_table_xinfo('" + table + "') WHERE hidden <> 2") {
			cells = append(cells, "'"+column+"=' || "+fmt.Sprintf(format, quote(column)))
		}
		all = append(all, s.run("SELECT "+strings.Join(cells, ", ")+" FROM "+quote(table))...)
	}
	slices.Sort(all)
	return all
}

// rowsOf is like shell.rows, but reads the rows from an image.
func rowsOf(t *testing.T, image Image) (all []string) {
	tables, err := image.Tables()
	require.NoError(t, err)
	for _, table := range tables {
		for _, row := range table.Rows {
			line := table.Name
			for i, v := range row {
				line += "|" + table.Columns[i].Name + "=" + [...]string{
					"NULL", fmt.Sprint(v.Integer), fmt.Sprintf("%.3f", v.Real), v.Bytes, fmt.Sprintf("%X", v.Bytes),
				}[v.Type]
			}
			all = append(all, line)
		}
	}
	slices.Sort(all)
	return all
}

// definitions has the name and the SQL definition of each table. Each table has the columns a and b.
var definitions = [][2]string{
	{"counted", "(id INTEGER PRIMARY KEY AUTOINCREMENT, a, b)"},
	{"keyed", "(a, id integer NOT NULL primary key asc on conflict replace /* (, */, b REAL)"},
	{"an \"odd\" name", "(a, b, `the, key` INTEGER, CONSTRAINT k PRIMARY KEY ([the, key] DESC))"},
	{"plain", "(a TEXT DEFAULT ('x' || ','), b REFERENCES keyed (id), CHECK (a IS NOT 'primary'))"},
	{"descending", "(id INTEGER PRIMARY KEY DESC, a, b)"},
	{"computed", "(a, twice AS (a || a), size INT GENERATED ALWAYS AS (length(b)) STORED, b)"},
	{"clustered", "(b, k DEFAULT (abs(random() % 1000)), a DEFAULT 0 NOT NULL ON CONFLICT IGNORE, " +
		"PRIMARY KEY (a, k) ON CONFLICT IGNORE) WITHOUT ROWID"},
}

// keyedTables is how many of the first definitions have an INTEGER PRIMARY KEY that is the row ID.
const keyedTables = 3

func quoted(name string) string { return "[" + name + "]" }

// generator writes random statements.
type generator struct{ *rand.Rand }

func (g generator) oneOf(all ...string) string { return all[g.IntN(len(all))] }

func (g generator) value() string {
	long := g.IntN(1 << g.IntN(14))
	return g.oneOf("NULL", "0", "1", fmt.Sprint(g.Int64()>>g.IntN(63)), fmt.Sprint(-g.Int64()>>g.IntN(63)%1000), "2.0",
		"-0.125", "'Grüße 😀'", "''", fmt.Sprintf("'%s'", strings.Repeat("ab", long)))
}

func (g generator) schema() string {
	sql := fmt.Sprintf("PRAGMA page_size = %s; PRAGMA encoding = '%s'; PRAGMA auto_vacuum = %d; "+
		"PRAGMA journal_mode = %s; PRAGMA synchronous = %d; PRAGMA cache_size = 5; BEGIN;",
		g.oneOf("512", "1024", "4096", "65536"), g.oneOf("UTF-8", "UTF-8", "UTF-16le", "UTF-16be"), g.IntN(3),
		g.oneOf("wal", "wal", "delete", "truncate", "persist"), g.IntN(2))
	for _, d := range definitions {
		sql += "CREATE TABLE " + quoted(d[0]) + d[1] + ";"
	}
	for i := range g.IntN(2) * g.IntN(120) { // The schema and the sequences get trees with several levels.
		comment := strings.Repeat("x", g.IntN(900))
		sql += fmt.Sprintf("CREATE TABLE more%d (id INTEGER PRIMARY KEY /* %s */);", i, comment)
	}
	return sql + "CREATE INDEX of_a ON plain (a); CREATE VIRTUAL TABLE words USING fts5(a); COMMIT"
}

func (g generator) changes() string {
	sql := "INSERT INTO words VALUES ('some words'); INSERT INTO counted (a) VALUES (x'00ff');"
	for range 12 {
		table := quoted(definitions[g.IntN(len(definitions))][0])
		sql += g.oneOf(
			fmt.Sprintf("INSERT INTO %s (a, b) SELECT %s, value FROM generate_series(1, %d);",
				table, g.value(), g.IntN(60)),
			fmt.Sprintf("INSERT INTO %s (a, b) VALUES (%s, 7);", table, g.value()),
			fmt.Sprintf("UPDATE %s SET a = %s WHERE b %% 5 = 1;", table, g.value()),
			fmt.Sprintf("DELETE FROM %s WHERE b %% 3 = %d;", table, g.IntN(3)),
			fmt.Sprintf("ALTER TABLE plain ADD COLUMN c%d DEFAULT %s;",
				g.Uint32(), g.oneOf("-3", "'it''s'", "1.5", "NULL")),
		)
	}
	return sql
}

func forEachDatabase(t *testing.T, test func(*testing.T, generator, shell)) {
	for seed := range need.AtFull(need.Of(2, 8), 400) { // 2, 8 or 400 seeds at the test levels quick, long and full
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g := generator{rand.New(rand.NewPCG(uint64(seed), 0))}
			s := openShell(t, filepath.Join(t.TempDir(), "app.db"))
			s.run(g.schema())
			s.run(g.changes())
			test(t, g, s)
		})
	}
}

// The generated schema sets a page cache so small that an open transaction writes uncommitted pages to the database
// file, or to its write-ahead log.
func TestCommittedRowsAgreeWithSQLite(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, g generator, s shell) {
		committed := s.rows()
		require.Equal(t, committed, rowsOf(t, s.committed()))
		s.run("BEGIN;" + g.changes() + "INSERT INTO counted (a) VALUES (zeroblob(600000))")
		require.Equal(t, committed, rowsOf(t, s.committed()), "within a transaction")
		s.run("DELETE FROM counted; COMMIT")
		require.Equal(t, s.rows(), rowsOf(t, s.committed()))
	})
}

func TestOpenConnectionsSeeReplacedContent(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, g generator, s shell) {
		other, saved, rows := openShell(t, s.path), s.committed(), s.rows()
		other.run("PRAGMA mmap_size = 10000000")
		for range 3 {
			s.run(g.changes())
			require.NotEqual(t, rows, other.rows())
			s.replace(saved)
			s, other = other, s
			require.Equal(t, rows, s.rows())
			require.Equal(t, rows, other.rows())
			require.Equal(t, []string{"ok"}, other.run("PRAGMA integrity_check"))
		}
	})
}

func TestShiftingChangesOnlyTheNextRowIDs(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, g generator, s shell) {
		saved, rows := s.committed(), s.rows()
		nextIDs := func() (ids []int) {
			for _, d := range definitions[:keyedTables] {
				var id int
				_, err := fmt.Sscan(s.run("INSERT INTO " + quoted(d[0]) + " (a) VALUES (1) RETURNING rowid")[0], &id)
				require.NoError(t, err)
				ids = append(ids, id)
			}
			return ids
		}
		usual := nextIDs()
		shifted, err := saved.WithShiftedRowIDs()
		require.NoError(t, err)
		s.replace(shifted)
		require.Equal(t, rows, s.rows())
		// Each table's next ID has jumped ahead by another multiple of 1009.
		require.Equal(t, []int{usual[0] + 1009, usual[1] + 2018, usual[2] + 3027}, nextIDs())
		s.run(g.changes())
		require.Equal(t, s.rows(), rowsOf(t, s.committed()))
		for _, line := range s.run("PRAGMA integrity_check(10000)") {
			require.Regexp(t, `^(ok|\*\*\* in database main \*\*\*|Page \d+(:| is) never used)$`, line)
		}
		s.replace(saved)
		require.Equal(t, usual, nextIDs())
	})
}
