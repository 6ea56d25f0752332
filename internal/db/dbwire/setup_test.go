package dbwire

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSetupEndsWithTheFirstWork(t *testing.T) {
	query := func(sql string) []byte { return appendSized([]byte{sendQuery}, sql+"\x00") }
	for sql, want := range map[string]bool{
		"SELECT 1":                   false,
		"-- ping":                    false,
		"SELECT pg_advisory_lock(1)": false,
		"SELECT count(*) FROM information_schema.tables":     false,
		"SELECT 1 FROM pg_catalog.pg_class":                  false,
		`INSERT INTO "public"."schema_migrations" VALUES(1)`: false,
		"SELECT version_id FROM goose_db_version":            false,
		"CREATE TABLE t (); INSERT INTO t DEFAULT VALUES":    false,
		"TRUNCATE t":                  false,
		"/* name */ SELECT n\nFROM t": true,
		"update t set n = 1":          true,
		"CALL transfer(1)":            true,
	} {
		require.Equal(t, want, (&Setup{Protocol: Postgres}).Ends(query(sql), false), sql)
	}

	s := &Setup{Protocol: Postgres}
	insert := appendSized([]byte{sendParse}, "name\x00INSERT INTO t VALUES ($1)\x00\x00\x00")
	require.False(t, s.Ends(query("CREATE TABLE t (n int)"), true))
	require.False(t, s.Ends(insert, true), "it is a part of the migration")
	require.True(t, s.Ends(insert, false))

	s = &Setup{Protocol: Redis}
	require.False(t, s.Ends([]byte("*1\r\n$4\r\nping\r\n*2\r\n$5\r\nhello\r\n$1\r\n3\r\n"), false))
	require.True(t, s.Ends([]byte("*2\r\n$3\r\nget\r\n$1\r\nk\r\n"), false))
}
