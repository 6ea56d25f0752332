package mysql

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/internal/dialogue"
)

// examples/mysql/servers compares the decoder with real servers. The tests here cover traffic that the database driver
// of that example never sends.

// packets frames the bodies as MySQL packets with consecutive sequence numbers.
func packets(sequence byte, bodies ...string) (all string) {
	for i, body := range bodies {
		all += string(appendPackets(nil, sequence+byte(i), []byte(body)))
	}
	return all
}

func littleEndian(n uint64, size int) (text string) {
	for i := range size {
		text += string([]byte{byte(n >> (8 * i))})
	}
	return text
}

// okPacket returns the body of an OK packet with a number of affected rows and the server's status flags.
func okPacket(changed byte, status uint64) string {
	return "\x00" + string([]byte{changed}) + "\x00" + littleEndian(status, 2) + "\x00\x00"
}

// mysqlDialogue returns the traffic of a session of a client with some capability flags. The elements alternate between
// the client and the server. The first is empty, because the server speaks first.
func mysqlDialogue(capabilities uint64) []string {
	when := func(capability uint64, with, without string) string {
		if capabilities&capability != 0 {
			return with
		}
		return without
	}
	definitions := func(types ...byte) (all []string) {
		for _, t := range types {
			all = append(all, "\x03def\x00\x00\x00\x01v\x00"+when(capExtendedColumns, "\x00", "")+
				"\x0c\x00\x00\x00\x00\x00\x00"+string([]byte{t})+"\x00\x00\x00\x00\x00")
		}
		if capabilities&capOmitsEOF == 0 {
			all = append(all, "\xfe\x00\x00\x01\x00")
		}
		return all
	}
	end := when(capOmitsEOF, "\xfe"+okPacket(0, statusInTransaction)[1:], "\xfe\x00\x00\x01\x00")
	query := func(sql string) string { return packets(0, "\x03"+when(capQueryAttributes, "\x00\x01", "")+sql) }
	execute := func(types, value string) string {
		return packets(0,
			"\x17\x07\x00\x00\x00\x00\x01\x00\x00\x00"+when(capQueryAttributes, "\x01", "")+"\x00"+types+value)
	}
	head := append([]string{"\x01" + when(capCachedColumns, "\x01", "")}, definitions(mysqlShort)...)
	cachedHead := head
	if capabilities&capCachedColumns != 0 {
		cachedHead = append([]string{"\x01\x00"}, definitions()...)
	}
	capabilities |= capProtocol41 | capMultiStatements
	return []string{
		"", packets(0, "\x0av\x00"+strings.Repeat("s", 13)+"\xfe\xff---\xff\xff-------\xff\xff\xff\xff"),
		packets(1, littleEndian(capabilities, 4)+strings.Repeat("\x00", 24)+
			littleEndian(capabilities>>32, 4)+"root\x00"),
		packets(2, "\xfeplugin\x00salt"), packets(3, "\x03proof"), packets(4, "\x01\x03", okPacket(0, 0)),
		query("BEGIN; SELECT v FROM t"),
		packets(1, slices.Concat([]string{okPacket(0, statusInTransaction|statusMoreResults)}, head,
			[]string{"\x015", "\xfb", end})...),
		packets(0, "\x16SELECT v, '?' FROM t WHERE k = ?"),
		packets(1, slices.Concat([]string{"\x00\x07\x00\x00\x00\x01\x00\x01\x00\x00\x00\x00"}, definitions(mysqlNull),
			definitions(mysqlShort))...),
		execute("\x01\x01\x00"+when(capQueryAttributes, "\x00", ""), "\xf9"),
		packets(1, slices.Concat(cachedHead, []string{"\x00\x00\x64\x00", end})...),
		execute("\x00", "\x08"), packets(1, "\xff\xff\xffprogress", "\xff\xbd\x04#40001Deadlock found"),
		packets(0, "\x19\x07\x00\x00\x00") + packets(0, "\x0e") + query("DELETE FROM t"),
		packets(1, okPacket(0, 0)) + packets(1, okPacket(3, 0)),
		query("UPDATE t SET v = 1"),
	}
}

func randomCapabilities(random *rand.Rand) uint64 {
	return random.Uint64() & (capOmitsEOF | capQueryAttributes | capExtendedColumns | capCachedColumns)
}

func TestMySQLTrafficIsReadWithAnyCapabilitiesHoweverItIsSplit(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		capabilities := randomCapabilities(random)
		// Each line is a transaction: whether it has committed, and then its statements with their results.
		require.Equal(t, []string{
			"false | BEGIN → BEGIN | SELECT v FROM t → (5) (NULL) | SELECT v, '?' FROM t WHERE k = -7 → (100)" +
				" | SELECT v, '?' FROM t WHERE k = 8 → ERROR 1213 (40001): Deadlock found",
			"true | DELETE FROM t → DELETE 3",
			"false | UPDATE t SET v = 1 → ",
		}, dialogue.Decode(Database, mysqlDialogue(capabilities), 1+random.IntN(60)), "%x", capabilities)
	}
}

func TestUnreadableMySQLConnectionsAreNamed(t *testing.T) {
	causes := map[uint64]string{capTLS: "TLS", capCompress: "compression", capZstd: "compression"}
	for capability, cause := range causes {
		require.Equal(t, []string{"false | (a connection with " + cause + ") → its statements are not shown"},
			dialogue.Decode(Database, mysqlDialogue(capability), 1000))
	}
}

func TestDamagedMySQLTrafficGivesPrintableLinesAndNoPanic(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 20 {
		turns := mysqlDialogue(randomCapabilities(random))
		require.NoError(t, dialogue.Damage(Database, turns, "\x00\x01\x08\x17\x1b\xfb\xfc\xfe\xff'", 60))
	}
}

func TestLongMessagesSpanPackets(t *testing.T) {
	for _, size := range []int{maxPayload, maxPayload + 5} {
		stream := appendPackets(nil, 3, make([]byte, size))
		short := stream[:len(stream)-1]
		_, _, ok := cutPacket(&short)
		require.False(t, ok)
		sequence, body, _ := cutPacket(&stream)
		require.Equal(t, []int{3, size, 0}, []int{int(sequence), len(body), len(stream)})
	}
}

func TestRepliesOfMySQLAreClassifiedByTheirStatements(t *testing.T) {
	type classified struct {
		class dbwire.ReplyClass
		name  string
	}
	track := Database.NewTracker()
	exchange := func(reply string, requests ...string) (c classified) {
		for _, request := range requests {
			track([]byte(request), true)
		}
		c.class, c.name = Database.Classify(track([]byte(reply), false), []byte(reply))
		return c
	}
	execute, closing := packets(0, "\x17\x07\x00\x00\x00"), packets(0, "\x19\x09\x00\x00\x00")
	long := packets(0, "\x03/* why */ insert into t values ('"+strings.Repeat("\x00", 9)+"')")
	require.Equal(t, []classified{
		{dbwire.Handshake, "the login"}, {dbwire.Handshake, "the login"}, {dbwire.OtherReply, "PREPARE"},
		{dbwire.OtherReply, "UPDATE"}, {dbwire.Acknowledge, "COMMIT"}, {dbwire.Acknowledge, "UPDATE"},
		{dbwire.Acknowledge, "INSERT"}, {dbwire.OtherReply, "ROLLBACK"}, {dbwire.OtherReply, "a statement that fails"},
	}, []classified{
		exchange(packets(0, "\x0av")),
		exchange(packets(2, okPacket(0, 0)), packets(1, "\x03login")),
		exchange(packets(1, "\x00\x07\x00\x00\x00"), packets(0, "\x16UPDATE t SET v = ?")),
		exchange(packets(1, okPacket(1, statusInTransaction)), execute),
		exchange(packets(1, okPacket(0, 0)), closing, packets(0, "\x03COMMIT")),
		exchange(packets(1, okPacket(0, 0)), execute),
		exchange(packets(1, okPacket(1, 0)), long[:len(long)-10], long[len(long)-10:]),
		exchange(packets(1, okPacket(0, 0)), packets(0, "\x03ROLLBACK")),
		exchange(packets(1, "\xff\x26\x04"), execute),
	})
}

func TestMySQLScriptsAreSplitAsByItsClient(t *testing.T) {
	require.Equal(t, []dbwire.Query{
		{SQL: "/*!40101 SET a = ';' */", Line: 3},
		{SQL: "SELECT `a;\\`, \"b\\\";\", 1--1 # c;\n /* d; */", Line: 4},
		{SQL: "CREATE PROCEDURE p() BEGIN DO 1; END", Line: 7},
		{SQL: "DO 2", Line: 8},
		{SQL: "CREATE DEFINER=`a`@`%` TRIGGER t BEGIN DO 3; END;\nDO 4", Line: 10},
	}, SplitScript("/*M!999999\\- enable the sandbox mode */\n--it's\n/*!40101 SET a = ';' */;;\n"+
		"SELECT `a;\\`, \"b\\\";\", 1--1 # c;\n /* d; */;\r\ndelimiter $$\r\nCREATE PROCEDURE p() BEGIN DO 1; END$$\n"+
		"DO 2 $$\nDELIMITER ;\nCREATE DEFINER=`a`@`%` TRIGGER t BEGIN DO 3; END;\nDO 4; -- the end", 1))
}

func TestAccessOfMySQLStatements(t *testing.T) {
	access := func(sql string) dbwire.Access { return dbwire.AccessOf(dialect.Tokens(sql, []string{"'ann'"})) }
	upsert := access("INSERT INTO `app`.`t` (`k`) VALUES (?) ON DUPLICATE KEY UPDATE `v` = 1")
	require.Equal(t, []string{"t"}, upsert.Written)
	require.Equal(t, map[string]string{"k": "ann"}, upsert.Values)
	require.Equal(t, []string{"v"}, upsert.Overwrites)
	require.True(t, access("SELECT v FROM t LOCK IN SHARE MODE").Locks)
	require.Equal(t, []string{"t"}, access("UPDATE IGNORE t SET v = 1").Written)
	require.Equal(t, []string{"t"}, access("DELETE t FROM t JOIN u").Written)
	require.Empty(t, access("SELECT v INTO @v FROM t").Written)
}

// At REPEATABLE READ, a read that follows the other connection's commit still returns the old value. The write that is
// based on that read then changes no row, but is still a lost update.
func TestALostUpdateIsFoundWithTheSnapshotOfMySQL(t *testing.T) {
	for level, want := range map[string]int{dbwire.RepeatableRead: 1, dbwire.ReadCommitted: 0} {
		log, at := dbwire.Log{Database: Database, Isolation: level}, time.Duration(0)
		for conn := range uint64(2) {
			dialogue := mysqlDialogue(0)
			log.Reply(conn, []byte(dialogue[1]), 0)
			log.Request(conn, string(rune('a'+conn)), []byte(dialogue[2]), 0)
			log.Reply(conn, []byte(dialogue[5]), 0)
		}
		run := func(conn uint64, sql, reply string) {
			at++
			log.Request(conn, "", []byte(packets(0, "\x03"+sql)), at)
			log.Reply(conn, []byte(packets(1, reply)), at)
		}
		run(0, "SELECT 1 FROM other", okPacket(0, statusInTransaction))
		run(1, "UPDATE t SET v = 110", okPacket(1, 0))
		run(0, "SELECT v FROM t", okPacket(0, statusInTransaction))
		run(0, "UPDATE t SET v = 110", okPacket(0, statusInTransaction)+"\x28Rows matched: 1  Changed: 0  Warnings: 0")
		run(0, "COMMIT", okPacket(0, 0))
		found := slices.DeleteFunc(dbwire.FindAnomalies(log.Transactions),
			func(a dbwire.Anomaly) bool { return a.Kind != dbwire.LostUpdate })
		require.Len(t, found, want, level)
	}
}

// The setup is the phase in which a client only prepares the server: it logs in, probes, and changes the schema.
func TestAMySQLMigrationDoesNotEndTheSetup(t *testing.T) {
	setup := dbwire.Setup{}
	ends := func(sql string) bool { return Database.EndsSetup(&setup, []byte(packets(0, "\x03"+sql)), false) }
	for sql := range strings.SplitSeq("SELECT @@version|SELECT version FROM `schema_migrations`|START TRANSACTION|"+
		"CREATE TABLE t (v int)|INSERT INTO t VALUES (1)|COMMIT", "|") {
		require.False(t, ends(sql), sql)
	}
	require.True(t, ends("REPLACE INTO t VALUES (2)"))
}
