package dbwire

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func message(kind byte, body string) string { return string(appendSized([]byte{kind}, body)) }
func short(n int) string                    { return string(binary.BigEndian.AppendUint16(nil, uint16(n))) }
func long(n int) string                     { return string(binary.BigEndian.AppendUint32(nil, uint32(n))) }
func sized(value string) string             { return long(len(value)) + value }
func complete(tag string) string            { return message('C', tag+"\x00") }

var startup = string(appendSized(nil, "\x00\x03\x00\x00user\x00postgres\x00\x00"))

// A dialogue has what the client sends and what the server replies, in turns.
var (
	postgresDialogue = []string{
		long(8) + long(80877103), "N", // no TLS
		startup, message('R', long(0)) + message('Z', "I"),
		message('Q', "begin\x00"), complete("BEGIN") + message('Z', "T"),
		message('P', "s\x00SELECT v, '$1'  -- why\n FROM t WHERE k = $1\x00"+short(0)) + message('D', "Ss\x00") +
			message('S', ""),
		message('1', "") + message('t', short(1)+long(typeInt4)) +
			message('T', short(1)+"v\x00"+long(0)+short(0)+long(typeInt2)+long(0)+long(0)) + message('Z', "T"),
		message('B', "\x00s\x00"+short(1)+short(1)+short(1)+sized(long(-7))+short(1)+short(1)) +
			message('E', "\x00"+long(0)) + message('S', ""),
		message('2', "") + message('D', short(1)+sized(short(100))) + complete("SELECT 1") + message('Z', "T"),
		message('Q', "commit\x00"), complete("COMMIT") + message('Z', "I"),
		message('P', "\x00SELEC\x00"+short(0)) + message('S', ""),
		message('E', "C42601\x00Msyntax error\x00\x00") + message('Z', "I"),
		message('Q', "UPDATE t SET v = 1\x00"),
	}
	redisDialogue = []string{
		"*2\r\n$5\r\nhello\r\n$1\r\n3\r\n", "%1\r\n$5\r\nproto\r\n:3\r\n",
		"*3\r\n$6\r\nscript\r\n$4\r\nload\r\n$8\r\nreturn 1\r\n", "$2\r\nid\r\n",
		"*4\r\n$7\r\nevalsha\r\n$40\r\ne0e1f9fabfc9d4800c877a703b823ac0578ff8db\r\n$1\r\n1\r\n$2\r\n\x1b\xff\r\n",
		">2\r\n$10\r\ninvalidate\r\n*0\r\n:1\r\n",
		"MULTI\r\nGET a\r\nEXEC\r\n", "+OK\r\n+QUEUED\r\n*-1\r\n",
	}
)

// decode returns a line for each transaction. The bytes arrive in pieces of a size.
func decode(protocol Protocol, dialogue []string, size int) (lines []string) {
	log := Log{Protocol: protocol}
	for turn, text := range dialogue {
		for piece := range slices.Chunk([]byte(text), size) {
			if turn%2 == 0 {
				log.Request(1, "app", piece, time.Duration(turn))
			} else {
				log.Reply(1, piece, time.Duration(turn))
			}
		}
	}
	FindAnomalies(log.Transactions)
	for _, t := range log.Transactions {
		line := fmt.Sprint(t.Committed)
		for _, s := range t.Statements {
			line += " | " + s.Text + " → " + s.Result
		}
		lines = append(lines, line)
	}
	return lines
}

func TestTrafficBecomesTransactionsHoweverItIsSplit(t *testing.T) {
	for _, size := range []int{1, 3, 1000} {
		require.Equal(t, []string{
			"true | begin → BEGIN | SELECT v, '$1' FROM t WHERE k = -7 → (100) | commit → COMMIT",
			"false | SELEC → ERROR 42601: syntax error",
			"false | UPDATE t SET v = 1 → ",
		}, decode(Postgres, postgresDialogue, size))
		require.Equal(t, []string{
			`true | SCRIPT load "return 1" → id`,
			`true | EVALSHA "return 1" 1 "\x1b\xff" → 1`,
			"false | MULTI → OK | GET a → QUEUED | EXEC → nil",
		}, decode(Redis, redisDialogue, size))
	}
}

func TestDamagedTrafficGivesPrintableLinesAndNoPanic(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 3000 {
		protocol, dialogue := Postgres, slices.Clone(postgresDialogue)
		if i%2 == 0 {
			protocol, dialogue = Redis, slices.Clone(redisDialogue)
		}
		for range 3 {
			turn := random.IntN(len(dialogue))
			damaged := []byte(dialogue[turn])
			damaged[random.IntN(len(damaged))] = "\x00\x01\xff\x1b-9*$%EZCD"[random.IntN(13)]
			dialogue[turn] = string(damaged)
			ClassifyReply(protocol, damaged, damaged)
		}
		for _, line := range decode(protocol, dialogue, 1000) {
			require.True(t, isText([]byte(line)), "%q", line)
		}
	}
}

// The bytes are those of PostgreSQL's send functions.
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
	for reply, want := range map[string]ReplyClass{
		complete("COMMIT") + message('Z', "I"):                          Acknowledge,
		complete("INSERT 0 1") + message('Z', "I"):                      Acknowledge,
		complete("INSERT 0 1") + message('Z', "T"):                      OtherReply,
		complete("SELECT 1") + message('Z', "I"):                        OtherReply,
		complete("UPDATE 1") + complete("ROLLBACK") + message('Z', "I"): OtherReply,
		message('R', long(0)):                                           Handshake,
	} {
		class, _ := ClassifyReply(Postgres, nil, []byte(reply))
		require.Equal(t, want, class, "%q", reply)
	}
	for command, want := range map[string]ReplyClass{"incr": Acknowledge, "get": OtherReply, "hello": Handshake} {
		class, _ := ClassifyReply(Redis, fmt.Appendf(nil, "*1\r\n$%d\r\n%s\r\n", len(command), command), nil)
		require.Equal(t, want, class, command)
	}
}

// anomaliesOf runs a schedule of lines such as "a: BEGIN". Each statement affects one row. Those of one letter come
// from one goroutine of the same client, and those of one digit from one connection of a client without goroutines.
func anomaliesOf(schedule string) (kinds []AnomalyKind) {
	for _, a := range FindAnomalies(transactionsOf(schedule)) {
		kinds = append(kinds, a.Kind)
	}
	return kinds
}

func transactionsOf(schedule string) []*Transaction {
	log, status := Log{Protocol: Postgres}, map[string]string{}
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
		reply := complete(tag)
		if strings.HasSuffix(sql, "-- no rows") {
			reply = complete(command + " 0")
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

func TestAnAnomalyOfAPoolHasTheReadsOfBothSides(t *testing.T) {
	all := transactionsOf(`1: SELECT FROM t; 1: SELECT FROM t;
		2: INSERT INTO t VALUES (1); 3: INSERT INTO t VALUES (1)`)
	require.Subset(t, FindAnomalies(all)[0].Transactions, all)
}

func TestTheShapeOfAStatementHasNoValues(t *testing.T) {
	for request, want := range map[string]string{
		message('Q', "SELECT v FROM t WHERE k = 'a' LIMIT 10\x00"): "SELECT v FROM t WHERE k =  LIMIT ",
		message('P', "s1\x00SELECT $1\x00"):                        "SELECT $",
		message('B', "\x00s1\x00"):                                 "s1",
		message('S', ""):                                           "",
		"Q\x00":                                                    "",
	} {
		require.Equal(t, want, StatementShape([]byte(request)))
	}
}

func TestAnomaliesAreNamedOnlyWhereTheyOccur(t *testing.T) {
	const reads = "a: SELECT v FROM t WHERE k = 1; b: SELECT v FROM t WHERE k = 1; b: UPDATE t SET v = 5 WHERE k = 1;"
	const counts = "a: SELECT count(*) FROM t; b: SELECT count(*) FROM t; a: DELETE FROM t WHERE k = 1;"
	const insert, lockNone = "INSERT INTO t VALUES (1)", "SELECT FROM t FOR UPDATE -- no rows;"
	const upsert = " ON CONFLICT (k) DO UPDATE SET v = "
	const skew = `a: BEGIN; b: BEGIN; a: SELECT count(*) FROM t; b: SELECT count(*) FROM t;
		a: UPDATE t SET v = 0 WHERE k = 1; b: UPDATE t SET v = 0 WHERE k = 2; a: COMMIT;`
	for schedule, want := range map[string][]AnomalyKind{
		reads + "a: UPDATE t SET v = 5 WHERE k = 1":                                 {LostUpdate},
		reads + "a: UPDATE t SET v = v + 5 WHERE k = 1":                             {CheckThenAct},
		reads + "a: UPDATE t SET v = 5 WHERE k = 2":                                 nil,
		reads + "a: UPDATE t SET w = 5 WHERE k = 1":                                 {CheckThenAct},
		reads + "a: SELECT v FROM t WHERE k = 1; a: UPDATE t SET v = 6 WHERE k = 1": nil,
		skew + "b: COMMIT":   {WriteSkew},
		skew + "b: ROLLBACK": nil,

		counts + "b: DELETE FROM t WHERE k = 2":                                             {WriteSkew},
		counts + "b: SELECT count(*) FROM t; b: DELETE FROM t WHERE k = 2":                  nil,
		counts + "b: INSERT INTO other VALUES (1)":                                          nil,
		reads + "b: UPDATE t SET v = 6 WHERE k = 1":                                         nil,
		"a: SELECT FROM t; b: DELETE FROM u; b: DELETE FROM t; a: INSERT INTO u VALUES (1)": {WriteSkew},
		"a: SELECT FROM t; b: DELETE FROM u; a: INSERT INTO u VALUES (1); b: DELETE FROM t": {WriteSkew},
		"a: SELECT FROM t; a: INSERT INTO u VALUES (1); b: DELETE FROM u; b: DELETE FROM t": nil,
		"a: SELECT FROM t FOR SHARE; b: DELETE FROM t; a: INSERT INTO t VALUES (1)":         nil,

		"a: SELECT FROM t; b: INSERT INTO t VALUES (1); a: INSERT INTO t VALUES (1) -- fails": {DuplicateKey},
		"b: INSERT INTO t VALUES (1); a: SELECT FROM t; a: INSERT INTO t VALUES (1) -- fails": nil,

		"a: SELECT FROM t; b: SELECT FROM t; b: DELETE FROM t WHERE k = 1; a: INSERT INTO t (k) VALUES (1)": {
			CheckThenAct,
		},

		"a: SELECT FROM t; b: SELECT FROM t; a: INSERT INTO t (k, v) VALUES (1, 1)" + upsert +
			"1; b: INSERT INTO t (k, v) VALUES (1, 2)" + upsert + "2": {CheckThenAct},

		"a: SELECT FROM t; b: DELETE FROM t; a: INSERT INTO u VALUES (1) -- no parent": {CheckThenAct},
		"b: DELETE FROM t; a: SELECT FROM t; a: INSERT INTO u VALUES (1) -- no parent": nil,

		"a: SELECT FROM t; b: DELETE FROM t; a: UPDATE t SET v = 1 -- no rows":                         {CheckThenAct},
		"a: SELECT FROM t; b: DELETE FROM t WHERE k = 2; a: UPDATE t SET v = 1 WHERE k = 1 -- no rows": nil,

		"a: " + lockNone + "b: " + lockNone + "a: " + insert + "; b: " + insert: {WriteSkew},

		"1: SELECT FROM t; 2: " + insert + "; 1: " + insert + " -- fails":                   {DuplicateKey},
		"1: SELECT FROM t; 1: SELECT FROM t; 2: " + insert + "; 3: " + insert + " -- fails": {DuplicateKey},
		"1: SELECT FROM t; 1: SELECT FROM t; 2: " + insert + "; 3: " + insert:               {WriteSkew},
		"1: SELECT FROM t; 2: " + insert + "; 3: " + insert:                                 nil,
		"1: SELECT FROM t; 2: " + insert + "; 1: SELECT FROM t; 1: " + insert:               nil,
		"1: SELECT FROM t; 1: " + insert + "; 1: " + insert:                                 nil,

		reads + strings.Repeat("a: SELECT FROM u; ", 20) + "b: SELECT v FROM t; a: UPDATE t SET v = 5": {LostUpdate},
	} {
		require.Equal(t, want, anomaliesOf(schedule), schedule)
	}
}
