package migrate

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// sent returns the queries of migrations, with "|" between them.
func sent(all ...Migration) string {
	var texts []string
	for _, m := range all {
		for _, q := range m.Queries {
			texts = append(texts, strings.TrimSpace(q.SQL+q.Input))
		}
	}
	return strings.Join(texts, "|")
}

// In the scripts, "no;" is a statement of a down section, which must not be sent. In the names of the cases, "without"
// means without a transaction, "the words" are CREATE INDEX CONCURRENTLY, and "mark" is a byte order mark.
func TestScriptsAreSentAsTheirToolsSendThem(t *testing.T) {
	const index = "CREATE INDEX CONCURRENTLY ON t (v);"
	for _, c := range []struct{ name, script, want string }{
		{"plain", "a; b;", "a; b;"},
		{"only comments", "-- a;\n", ""},
		{"no transaction is possible", "a; " + index, "a;|" + index},
		{"a function has the words", "DO $$ a; " + index + " $$; b;", "DO $$ a; " + index + " $$; b;"},
		{"goose", "-- +goose Up\na;\nb;\n-- +goose Down\nno;", "BEGIN|a;|b;|COMMIT"},
		{"goose without", "-- +goose Up\na;\nb;\n-- +goose Down\n-- +goose NO TRANSACTION\nno;", "a;|b;"},
		{
			"goose with blocks",
			"-- +goose up\n-- +goose StatementBegin\na; b;\n-- +goose StatementEnd\nc;\n" +
				"-- +goose down\n-- +goose StatementBegin\nno;\n-- +goose StatementEnd\nno;",
			"BEGIN|a; b;|c;|COMMIT",
		},
		{"sql-migrate", "-- +migrate Down notransaction\nno;\n-- +migrate Up\na;\nb;", "BEGIN|a;|b;|COMMIT"},
		{"sql-migrate without", "-- +migrate Up notransaction\na;\nb;", "a;|b;"},
		{
			"dbmate",
			"-- migrate:up\na; b;\n-- migrate:down\nno;\n-- migrate:up transaction:false\n" + index +
				"\n-- migrate:down",
			"a; b;|" + index,
		},
		{"tern", "a; b;\n---- create above / drop below ----\nno;", "a; b;"},
		{"tern without", "---- tern: disable-tx ----\na; b;", "a;|b;"},
		{
			"pg_dump", "\\restrict k\na;\nCOPY t (v) FROM stdin;\n';\\N\n\\.\nb;\n\\unrestrict k\n",
			"a;|COPY t (v) FROM stdin;';\\N|b;|DISCARD ALL",
		},
		{"mark and CRLF", "\uFEFF-- +goose Down\r\nno;\r\n-- +goose Up\r\n'a\r\nb';\r\n", "'a\nb';"},
		{"UTF-16", "\xff\xfea\x00\xe9\x00", "aé"},
	} {
		m, err := Reader{Split: ForPostgres}.text(c.name, c.script)
		require.NoError(t, err, c.name)
		require.Equal(t, c.want, sent(m), c.name)
	}
	_, err := Reader{Split: ForPostgres}.text("1.sql", "a;\n\\i other.sql\n")
	require.ErrorContains(t, err, `migration 1.sql: line 2: the command \i of psql`)
}

func TestFilesOfFlywayRunInItsOrder(t *testing.T) {
	for names, want := range map[string]string{
		"R__b R__a_c U1__a V1.10__a V1_2__a V1.1__a V1__a V2": "V1__a V1.1__a V1_2__a V1.10__a V2 R__a_c R__b",
		"B1__a B2__a V1__a V2.0__a V3__a":                     "B2__a V3__a",
		"0 V1__a afterClean afterMigrate beforeMigrate seed":  "0 beforeMigrate V1__a afterMigrate seed",
		"V1__a V2__a afterEachMigrate":                        "V1__a afterEachMigrate V2__a afterEachMigrate",
		"U1__a afterClean":                                    "U1__a afterClean",
	} {
		paths := flywayOrder(strings.Fields(strings.ReplaceAll(names+" ", " ", ".sql ")))
		require.Equal(t, want, strings.ReplaceAll(strings.Join(paths, " "), ".sql", ""))
	}
}

func TestMigrationsAreInOrderAndWithoutTheirDownParts(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "[x]")
	require.NoError(t, os.Mkdir(folder, 0o700))
	for name, script := range map[string]string{
		"10_c.sql": "c\n-- migrate:down\nno\n-- migrate:up\nd", "2_b.sql": "b", "1_a.up.sql": "a", "1_a.down.sql": "no",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(script), 0o600))
	}
	// SecondModel keeps the behavior of an earlier version, to replay stored failures. That version stopped reading a
	// file at its first down section.
	for secondModel, want := range map[bool]string{false: "a|b|c|d", true: "a|b|c"} {
		all, err := Reader{Folder: folder, SecondModel: secondModel, Split: ForPostgres}.files("*.sql")
		require.NoError(t, err)
		require.Equal(t, want, sent(all...))
	}
	_, err := Reader{Folder: folder, Split: ForPostgres}.files("*.ddl")
	require.ErrorContains(t, err, `migrations "*.ddl": no file in`)
}
