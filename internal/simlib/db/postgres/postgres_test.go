package postgres

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/internal/dialogue"
)

// These functions encode messages of PostgreSQL's wire protocol and their fields. short and long are integers of 16 and
// 32 bits, and commandComplete is a CommandComplete message.
func message(kind byte, body string) string { return string(appendSized([]byte{kind}, body)) }
func short(n int) string                    { return string(binary.BigEndian.AppendUint16(nil, uint16(n))) }
func long(n int) string                     { return string(binary.BigEndian.AppendUint32(nil, uint32(n))) }
func sized(value string) string             { return long(len(value)) + value }
func commandComplete(tag string) string     { return message('C', tag+"\x00") }

var startup = string(appendSized(nil, "\x00\x03\x00\x00user\x00postgres\x00\x00"))

// postgresDialogue has what the client sends and what the server replies, in turns.
var postgresDialogue = []string{
	long(8) + long(80877103), "N", // no TLS
	startup, message('R', long(0)) + message('Z', "I"),
	message('Q', "begin\x00"), commandComplete("BEGIN") + message('Z', "T"),
	message('P', "s\x00SELECT v, '$1'  -- why\n FROM t WHERE k = $1\x00"+short(0)) + message('D', "Ss\x00") +
		message('S', ""),
	message('1', "") + message('t', short(1)+long(typeInt4)) +
		message('T', short(1)+"v\x00"+long(0)+short(0)+long(typeInt2)+long(0)+long(0)) + message('Z', "T"),
	message('B', "\x00s\x00"+short(1)+short(1)+short(1)+sized(long(-7))+short(1)+short(1)) +
		message('E', "\x00"+long(0)) + message('S', ""),
	message('2', "") + message('D', short(1)+sized(short(100))) + commandComplete("SELECT 1") + message('Z', "T"),
	message('Q', "commit\x00"), commandComplete("COMMIT") + message('Z', "I"),
	message('P', "\x00SELEC\x00"+short(0)) + message('S', ""),
	message('E', "C42601\x00Msyntax error\x00\x00") + message('Z', "I"),
	message('Q', "UPDATE t SET v = 1\x00"),
}

func TestTrafficBecomesTransactionsHoweverItIsSplit(t *testing.T) {
	for _, size := range []int{1, 3, 1000} {
		// Each line is a transaction: whether it has committed, and then its statements with their results.
		require.Equal(t, []string{
			"true | begin → BEGIN | SELECT v, '$1' FROM t WHERE k = -7 → (100) | commit → COMMIT",
			"false | SELEC → ERROR 42601: syntax error",
			"false | UPDATE t SET v = 1 → ",
		}, dialogue.Decode(Database, postgresDialogue, size))
	}
}

func TestDamagedTrafficGivesPrintableLinesAndNoPanic(t *testing.T) {
	require.NoError(t, dialogue.Damage(Database, postgresDialogue, "\x00\x01\xff\x1b-9*$%EZCD", 1500))
}

// The bytes are what PostgreSQL's send functions produce.
func TestBinaryValuesAreReadable(t *testing.T) {
	for _, c := range []struct {
		oid         int
		bytes, want string
	}{
		{typeBool, "\x01", "true"},
		{typeInt8, long(-1) + long(-2), "-2"},
		{typeFloat8, "\x3f\xf8\x00\x00\x00\x00\x00\x00", "1.5"},
		{typeDate, long(31), "'2000-02-01'"},
		{typeTimestampTZ, long(0) + long(1_500_000), "'2000-01-01 00:00:01.5'"},
		{typeNumeric, long(3<<16|1) + short(0x4000) + short(2) + short(1) + short(2345) + short(6700), "-12345.67"},
		{typeUUID, strings.Repeat("\xab", 16), "'abababab-abab-abab-abab-abababababab'"},
		{typeJSONB, "\x01{\"it's\": 1}", `'{"it''s": 1}'`},
		{1007, long(1) + long(1) + long(typeInt4) + long(2) + long(1) + sized(long(5)) + long(-1), "ARRAY[5, NULL]"},
		{17, "\x00\xff", `'\x00ff'`},
	} {
		require.Equal(t, c.want, binaryLiteral(fields(c.bytes), c.oid))
	}
}

func TestOnlyRepliesThatMakeAChangeFinalAcknowledgeIt(t *testing.T) {
	for reply, want := range map[string]dbwire.ReplyClass{
		commandComplete("COMMIT") + message('Z', "I"):                                 dbwire.Acknowledge,
		commandComplete("INSERT 0 1") + message('Z', "I"):                             dbwire.Acknowledge,
		commandComplete("INSERT 0 1") + message('Z', "T"):                             dbwire.OtherReply,
		commandComplete("SELECT 1") + message('Z', "I"):                               dbwire.OtherReply,
		commandComplete("UPDATE 1") + commandComplete("ROLLBACK") + message('Z', "I"): dbwire.OtherReply,
		message('R', long(0)):                                                         dbwire.Handshake,
	} {
		class, _ := Database.Classify(nil, []byte(reply))
		require.Equal(t, want, class, "%q", reply)
	}
}

// anomaliesOf returns the kinds of the anomalies in a schedule; see transactionsOf.
func anomaliesOf(schedule string) (kinds []dbwire.AnomalyKind) {
	for _, a := range dbwire.FindAnomalies(transactionsOf(schedule)) {
		kinds = append(kinds, a.Kind)
	}
	return kinds
}

// transactionsOf decodes a schedule of statements such as "a: BEGIN; b: BEGIN". Statements with the same letter come
// from the same goroutine of one client. Statements with the same digit come from the same connection of a client whose
// goroutines are unknown. Each statement affects one row, unless it ends with "-- no rows", "-- fails" (a duplicate
// key) or "-- no parent" (a violated foreign key).
func transactionsOf(schedule string) []*dbwire.Transaction {
	log, status := dbwire.Log{Database: Database}, map[string]string{}
	for i, line := range strings.Split(schedule, ";") {
		client, sql, _ := strings.Cut(strings.TrimSpace(line), ": ")
		conn, at, command := uint64(client[0]), time.Duration(i+1), strings.Fields(sql)[0]
		if status[client] == "" {
			log.Request(conn, client, []byte(startup), at)
			status[client] = "I"
		}
		tag := command + " 1"
		if next, ok := map[string]string{"BEGIN": "T", "COMMIT": "I", "ROLLBACK": "I"}[command]; ok {
			tag, status[client] = command, next
		}
		log.Request(conn, client, []byte(message('Q', sql+"\x00")), at)
		reply := commandComplete(tag)
		if strings.HasSuffix(sql, "-- no rows") {
			reply = commandComplete(command + " 0")
		}
		if strings.HasSuffix(sql, "-- fails") {
			reply = message('E', "SERROR\x00C23505\x00Mduplicate key\x00\x00")
		}
		if strings.HasSuffix(sql, "-- no parent") {
			reply = message('E', "SERROR\x00C23503\x00Mforeign key\x00\x00")
		}
		log.Reply(conn, []byte(reply+message('Z', status[client])), at)
	}
	for _, t := range log.Transactions {
		t.Client = "app"
		if t.Conn >= 'a' {
			t.Goroutine = uint32(t.Conn)
		}
	}
	return log.Transactions
}

func TestAnAnomalyAcrossPooledConnectionsListsTheReadsOfBothWriters(t *testing.T) {
	all := transactionsOf(`1: SELECT FROM t; 1: SELECT FROM t;
		2: INSERT INTO t VALUES (1); 3: INSERT INTO t VALUES (1)`)
	require.Subset(t, dbwire.FindAnomalies(all)[0].Transactions, all)
}

func TestALostUpdateIsFoundIfTheOtherWriterAlsoReads(t *testing.T) {
	all := transactionsOf(`1: SELECT v FROM t; 2: BEGIN; 2: SELECT k, v FROM t; 2: UPDATE t SET v = 2; 2: COMMIT;
		1: UPDATE t SET v = 1`)
	found := dbwire.FindAnomalies(all)
	require.Len(t, found, 1)
	require.Equal(t, dbwire.LostUpdate, found[0].Kind)
	require.Subset(t, found[0].Transactions, all)
}

func TestTheShapeOfAStatementHasNoValues(t *testing.T) {
	for request, want := range map[string]string{
		message('Q', "SELECT v FROM t WHERE k = 'a' LIMIT 10\x00"): "SELECT v FROM t WHERE k =  LIMIT ",
		message('P', "s1\x00SELECT $1\x00"):                        "SELECT $",
		message('B', "\x00s1\x00"):                                 "s1",
		message('S', ""):                                           "",
		"Q\x00":                                                    "",
	} {
		require.Equal(t, want, Database.Shape([]byte(request)))
	}
}

func TestAnomaliesAreNamedOnlyWhereTheyOccur(t *testing.T) {
	const lost, stale, skewed, duplicate = dbwire.LostUpdate, dbwire.CheckThenAct, dbwire.WriteSkew, dbwire.DuplicateKey
	const reads = "a: SELECT v FROM t WHERE k = 1; b: SELECT v FROM t WHERE k = 1; b: UPDATE t SET v = 5 WHERE k = 1;"
	const counts = "a: SELECT count(*) FROM t; b: SELECT count(*) FROM t; a: DELETE FROM t WHERE k = 1;"
	const insert, lockNone = "INSERT INTO t VALUES (1)", "SELECT FROM t FOR UPDATE -- no rows;"
	const upsert = " ON CONFLICT (k) DO UPDATE SET v = "
	const skew = `a: BEGIN; b: BEGIN; a: SELECT count(*) FROM t; b: SELECT count(*) FROM t;
		a: UPDATE t SET v = 0 WHERE k = 1; b: UPDATE t SET v = 0 WHERE k = 2; a: COMMIT;`
	for schedule, want := range map[string][]dbwire.AnomalyKind{
		reads + "a: UPDATE t SET v = 5 WHERE k = 1":                                 {lost},
		reads + "a: UPDATE t SET v = v + 5 WHERE k = 1":                             {stale},
		reads + "a: UPDATE t SET v = 5 WHERE k = 2":                                 nil,
		reads + "a: UPDATE t SET w = 5 WHERE k = 1":                                 {stale},
		reads + "a: SELECT v FROM t WHERE k = 1; a: UPDATE t SET v = 6 WHERE k = 1": nil,
		skew + "b: COMMIT":   {skewed},
		skew + "b: ROLLBACK": nil,

		counts + "b: DELETE FROM t WHERE k = 2":                                             {skewed},
		counts + "b: SELECT count(*) FROM t; b: DELETE FROM t WHERE k = 2":                  nil,
		counts + "b: INSERT INTO other VALUES (1)":                                          nil,
		reads + "b: UPDATE t SET v = 6 WHERE k = 1":                                         nil,
		"a: SELECT FROM t; b: DELETE FROM u; b: DELETE FROM t; a: INSERT INTO u VALUES (1)": {skewed},
		"a: SELECT FROM t; b: DELETE FROM u; a: INSERT INTO u VALUES (1); b: DELETE FROM t": {skewed},
		"a: SELECT FROM t; a: INSERT INTO u VALUES (1); b: DELETE FROM u; b: DELETE FROM t": nil,
		"a: SELECT FROM t FOR SHARE; b: DELETE FROM t; a: INSERT INTO t VALUES (1)":         nil,

		"a: SELECT FROM t; b: INSERT INTO t VALUES (1); a: INSERT INTO t VALUES (1) -- fails": {duplicate},
		"b: INSERT INTO t VALUES (1); a: SELECT FROM t; a: INSERT INTO t VALUES (1) -- fails": nil,

		"a: SELECT FROM t; b: SELECT FROM t; b: DELETE FROM t WHERE k = 1; a: INSERT INTO t (k) VALUES (1)": {
			stale,
		},

		"a: SELECT FROM t; b: SELECT FROM t; a: INSERT INTO t (k, v) VALUES (1, 1)" + upsert +
			"1; b: INSERT INTO t (k, v) VALUES (1, 2)" + upsert + "2": {stale},

		"a: SELECT FROM t; b: DELETE FROM t; a: INSERT INTO u VALUES (1) -- no parent": {stale},
		"b: DELETE FROM t; a: SELECT FROM t; a: INSERT INTO u VALUES (1) -- no parent": nil,

		"a: SELECT FROM t; b: DELETE FROM t; a: UPDATE t SET v = 1 -- no rows":                         {stale},
		"a: SELECT FROM t; b: DELETE FROM t WHERE k = 2; a: UPDATE t SET v = 1 WHERE k = 1 -- no rows": nil,

		"a: " + lockNone + "b: " + lockNone + "a: " + insert + "; b: " + insert: {skewed},

		"1: SELECT FROM t; 2: " + insert + "; 1: " + insert + " -- fails":                   {duplicate},
		"1: SELECT FROM t; 1: SELECT FROM t; 2: " + insert + "; 3: " + insert + " -- fails": {duplicate},
		"1: SELECT FROM t; 1: SELECT FROM t; 2: " + insert + "; 3: " + insert:               {skewed},
		"1: SELECT FROM t; 2: " + insert + "; 3: " + insert:                                 nil,
		"1: SELECT FROM t; 2: " + insert + "; 1: SELECT FROM t; 1: " + insert:               nil,
		"1: SELECT FROM t; 1: " + insert + "; 1: " + insert:                                 nil,

		reads + strings.Repeat("a: SELECT FROM u; ", 20) + "b: SELECT v FROM t; a: UPDATE t SET v = 5": {lost},
	} {
		require.Equal(t, want, anomaliesOf(schedule), schedule)
	}
}

func TestSetupEndsWithTheFirstQueryOfApplicationData(t *testing.T) {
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
		require.Equal(t, want, Database.EndsSetup(&dbwire.Setup{}, query(sql), false), sql)
	}

	s := &dbwire.Setup{}
	insert := appendSized([]byte{sendParse}, "name\x00INSERT INTO t VALUES ($1)\x00\x00\x00")
	require.False(t, Database.EndsSetup(s, query("CREATE TABLE t (n int)"), true))
	require.False(t, Database.EndsSetup(s, insert, true), "an INSERT in the migration's transaction is still setup")
	require.True(t, Database.EndsSetup(s, insert, false))
}

func TestEachTableOfAListIsAccessed(t *testing.T) {
	for sql, want := range map[string]string{
		"SELECT x, y FROM a p, s.b AS q, c ORDER BY x, y":           "[a b c] []",
		"SELECT FROM a JOIN b ON f(x, y) = ARRAY[x, y], c":          "[a b c] []",
		"SELECT FROM a, (SELECT x, y FROM b, c) t (x, y), d":        "[a b c d] []",
		"SELECT FROM a, (c JOIN b USING (x, y)), ONLY d FOR UPDATE": "[a b c d] []",
		"UPDATE a SET x = 1, y = 2 FROM b, c RETURNING x, y":        "[b c] [a]",
		"DELETE FROM a USING b, c WHERE x IN (y, z)":                "[b c] [a]",
		"UPDATE a, b SET x = 1, y = 2":                              "[] [a b]",
	} {
		access := dbwire.AccessOf(dialect.Tokens(sql, nil))
		require.Equal(t, want, fmt.Sprint(access.Read, access.Written), sql)
	}
}
