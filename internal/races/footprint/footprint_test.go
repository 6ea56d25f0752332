package footprint

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/db/sqltext"
)

func effectOf(sql string) Effect {
	var definitions []control.Definition
	for _, row := range [][3]string{
		{"a", "table"}, {"b", "table"}, {"child", "table"}, {"Odd name", "table"}, {"logged", "table"},
		{"v", "view", "SELECT n FROM a"}, {"bump", "use", "UPDATE b SET n = 1"}, {"dynamic", "use", "EXECUTE q"},
		{"logged", "write", "bump"}, {"child", "write", "a"}, {"a", "delete", "delete child"},
	} {
		definitions = append(definitions, control.Definition{Name: row[0], Use: control.Use(row[1]), Source: row[2]})
	}
	dialect := sqltext.Dialect{StringQuotes: "'", NameQuote: '"'}
	return NewCatalog(definitions).Of(&dbwire.Statement{Access: dbwire.AccessOf(dialect.Tokens(sql, nil))})
}

func TestTheCatalogShowsWhatTheTextHides(t *testing.T) {
	long := "SELECT " + strings.Repeat("n, ", 3000) + "n FROM a"
	for sql, want := range map[string]Footprint{
		"BEGIN; SET LOCAL x = 1":        {},
		"SELECT 'a' FROM pg_type":       {},
		`SELECT FROM b, "Odd name";`:    {"b": Read, "odd": Read},
		"SELECT FROM v FOR UPDATE":      {"a": Lock},
		"UPDATE v SET n = 1":            {"a": Write},
		"SELECT bump()":                 {"b": Write},
		"SELECT FROM logged":            {"logged": Read},
		"INSERT INTO logged VALUES (1)": {"logged": Write, "b": Write},
		"INSERT INTO child VALUES (1)":  {"child": Write, "a": Share},
		"DELETE FROM a":                 {"a": Write | Share, "child": Write},
		"SELECT pg_advisory_lock(1)":    {server: Write},
		"DELETE FROM temporary":         {unlisted: Write},
		"SELECT dynamic()":              {everything: Write},
		"LOCK TABLE a":                  {everything: Write},
		long:                            {everything: Write},
	} {
		require.Equal(t, want, effectOf(sql).Footprint, "%.50s", sql)
	}
	require.Empty(t, effectOf("CREATE TABLE IF NOT EXISTS a (n int)").Footprint)
	require.True(t, effectOf("CREATE TABLE IF NOT EXISTS c (n int)").Writes())
	require.True(t, effectOf("INSERT INTO b SELECT 1 WHERE NOT EXISTS (SELECT FROM b)").Compound)
	require.False(t, effectOf("DELETE FROM a").Compound)
}

func TestWhatAReadConflictsWithDependsOnItsIsolation(t *testing.T) {
	var writer Transaction
	update := writer.Run(effectOf("UPDATE b SET n = 1"), dbwire.ReadCommitted)
	for isolation, want := range map[string]struct{ update, otherCommit bool }{
		dbwire.ReadCommitted: {}, dbwire.RepeatableRead: {false, true}, "serializable": {true, true}, "": {true, true},
	} {
		var reader Transaction
		read := reader.Run(effectOf("SELECT FROM b"), isolation).Plus(reader.Continue())
		require.True(t, read.Conflicts(writer.Held()), isolation)
		require.Equal(t, want.update, read.Conflicts(update), isolation)
		require.Equal(t, want.otherCommit, read.Conflicts(Footprint{"a": Write}), isolation)
	}
	require.True(t, writer.Run(effectOf("ROLLBACK TO s"), dbwire.ReadCommitted).Conflicts(update))
}
