package postgres

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

func TestATransactionHasItsIsolationLevelOrNone(t *testing.T) {
	const setDefault = "SET default_transaction_isolation TO 'repeatable read'"
	for _, row := range []struct{ parameters, statements, want string }{
		{"", "BEGIN", dbwire.ReadCommitted},
		{"", "begin isolation level serializable", "serializable"},
		{"", "START TRANSACTION READ WRITE, ISOLATION LEVEL REPEATABLE READ", "repeatable read"},
		{"", "BEGIN|SET TRANSACTION ISOLATION LEVEL SERIALIZABLE", "serializable"},
		{"", "BEGIN|SET LOCAL transaction_isolation = 'serializable'", "serializable"},
		{"", "BEGIN|SELECT 'isolation level serializable'", dbwire.ReadCommitted},
		{"", "BEGIN ISOLATION LEVEL SERIALIZABLE|COMMIT|BEGIN", dbwire.ReadCommitted},
		{"", setDefault + "|BEGIN", "repeatable read"},
		{"", "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE|BEGIN", "serializable"},
		{"", setDefault + "|RESET ALL|BEGIN", ""},
		{"", "BEGIN|" + setDefault + "|ROLLBACK|BEGIN", ""},
		{"default_transaction_isolation\x00serializable\x00", "BEGIN", "serializable"},
		{"options\x00-c default_transaction_isolation=repeatable\\ read\x00", "BEGIN", "repeatable read"},
	} {
		// status is the transaction status in the server's ReadyForQuery message: idle, or "T" in a transaction.
		log, status := dbwire.Log{Database: Database, Isolation: dbwire.ReadCommitted}, idle
		log.Request(1, "app", appendSized(nil, "\x00\x03\x00\x00user\x00postgres\x00"+row.parameters+"\x00"), 1)
		for sql := range strings.SplitSeq(row.statements, "|") {
			word, _, _ := strings.Cut(strings.ToUpper(sql), " ")
			switch word {
			case "BEGIN", "START":
				status = "T"
			case "COMMIT", "ROLLBACK":
				status = idle
			}
			log.Request(1, "app", []byte(message('Q', sql+"\x00")), 1)
			log.Reply(1, []byte(commandComplete(word)+message('Z', status)), 1)
		}
		require.Equal(t, row.want, log.Transactions[len(log.Transactions)-1].Isolation, row)
	}
}
