package postgres

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

var statements = []string{
	"SELECT 1;", `SELECT ';''\', ";""";`, `SELECT E'\';'';', type';';`, "SELECT a$b$, $1, $x$ $$; $x$, $$;$$;",
	"SELECT /* ; /* ; */ ' */ 1 -- ;'\n;", "CREATE RULE r AS ON INSERT TO t DO (a; b);", "BEGIN;", "END;",
	"create or replace function f(begin int) begin atomic select case when a then 1 end; select 2; end;",
}

func TestAScriptSplitsIntoTheStatementsThatMadeIt(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var want []dbwire.Query
		script := ""
		for _, sql := range rapid.SliceOf(rapid.SampledFrom(statements)).Draw(t, "statements") {
			script += rapid.SampledFrom([]string{"", "\r\n", "-- it's;\n", "/* ; */ "}).Draw(t, "space")
			want = append(want, dbwire.Query{SQL: sql, Line: 1 + strings.Count(script, "\n")})
			script += sql
		}
		require.Equal(t, want, SplitScript(script, 1))
		SplitScript(script[:rapid.IntRange(0, len(script)).Draw(t, "cut")], 1)
	})
}

func TestCopyTakesTheLinesThatFollowIt(t *testing.T) {
	require.Equal(t, []dbwire.Query{
		{SQL: "COPY t FROM stdin;", Line: 3, Input: "a';\r\n"}, {SQL: `\echo ;`, Line: 6}, {SQL: "SELECT 1", Line: 7},
	}, SplitScript("COPY t FROM stdin;\r\na';\r\n\\.\r\n\\echo ;\r\nSELECT 1", 3))
}
