package servers

import (
	"context"
	"database/sql"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/windtunnel/windtunnel/internal/simlib/db"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

// tap passes the traffic of a connection to the protocol decoder that reports and faults use.
type tap struct {
	net.Conn
	log          dbwire.Log
	tracker      dbwire.Tracker
	acknowledged []string
}

func (c *tap) Write(data []byte) (int, error) {
	c.log.Request(1, "test", data, 1) // The arguments are a connection ID, a client name, the data and a time.
	c.tracker(slices.Clone(data), true)
	return c.Conn.Write(data)
}

func (c *tap) Read(data []byte) (int, error) {
	n, err := c.Conn.Read(data)
	c.log.Reply(1, data[:n], 2)
	class, name := c.log.Database.Classify(c.tracker(data[:n], false), data[:n])
	if class == dbwire.Acknowledge {
		c.acknowledged = append(c.acknowledged, name)
	}
	return n, err
}

// take returns a line for each new transaction. An error is shown only by its number.
func (c *tap) take() (lines string) {
	for _, tx := range c.log.Transactions {
		lines += fmt.Sprint(tx.Committed, " ", tx.Isolation)
		for _, s := range tx.Statements {
			result := s.Result
			if s.Failed {
				result = result[:len("ERROR 1062")]
			}
			lines += " | " + s.Text + " → " + result
		}
		lines += "\n"
	}
	c.log.Transactions = nil
	return lines
}

func connectTapped(t *testing.T, dsn string) (*sql.Conn, *tap) {
	config, err := mysql.ParseDSN(dsn)
	if err != nil {
		t.Fatal(err)
	}
	c := &tap{log: dbwire.Log{Database: db.Of("mysql"), Isolation: dbwire.RepeatableRead}}
	c.tracker = c.log.Database.NewTracker()
	config.DialFunc = func(_ context.Context, network, address string) (_ net.Conn, err error) {
		c.Conn, err = net.Dial(network, address)
		return c, err
	}
	connector, err := mysql.NewConnector(config)
	if err != nil {
		t.Fatal(err)
	}
	db := sql.OpenDB(connector)
	conn, err := db.Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close(); db.Close() })
	return conn, c
}

func TestTransactionsAreDecoded(t *testing.T) {
	db := cluster.New(t).MySQL("db", cluster.SQL(`
		CREATE TABLE t (id int PRIMARY KEY, v longtext); CREATE PROCEDURE p() BEGIN SELECT 1; SELECT 2; END`),
		cluster.Setting("local_infile", "ON"))
	mysql.RegisterReaderHandler("rows", func() io.Reader { return strings.NewReader("8\ta\n9\tb\n") })
	conn, c := connectTapped(t, db.DSN()+"?multiStatements=true")
	run := func(statement string, args ...any) { _, _ = conn.ExecContext(t.Context(), statement, args...) }
	run("SET TRANSACTION ISOLATION LEVEL READ COMMITTED")
	run("START TRANSACTION")
	run("INSERT INTO `t` VALUES (?, ?) # why?", 1, "it's")
	run("INSERT INTO t VALUES (1, '?')")
	run("SAVEPOINT s; ROLLBACK TO s")
	run("COMMIT")
	run("UPDATE t SET v = ? WHERE id = ?", "it's", 1)
	run("BEGIN; DELETE FROM t; ROLLBACK; SELECT id FROM t WHERE id = 2; SELEC; SELECT 1")
	run("SELECT nothing FROM t WHERE id = ?", 1)
	run("CALL p(); SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE")
	run("LOAD DATA LOCAL INFILE 'Reader::rows' INTO TABLE t")
	run("SET autocommit = 0; DELETE FROM t WHERE id > 1; CREATE TABLE u (id int)")
	want := `true read committed | SET TRANSACTION ISOLATION LEVEL READ COMMITTED → SET | START TRANSACTION → START` +
		" | INSERT INTO `t` VALUES (1, 'it''s') → INSERT 1 | INSERT INTO t VALUES (1, '?') → ERROR 1062" +
		` | SAVEPOINT s → SAVEPOINT | ROLLBACK TO s → ROLLBACK | COMMIT → COMMIT
true repeatable read | UPDATE t SET v = 'it''s' WHERE id = 1 → UPDATE 1, unchanged
false repeatable read | BEGIN → BEGIN | DELETE FROM t → DELETE 1 | ROLLBACK → ROLLBACK
true repeatable read | SELECT id FROM t WHERE id = 2 → no rows
false repeatable read | SELEC → ERROR 1064
false repeatable read | SELECT nothing FROM t WHERE id = ? → ERROR 1054
true repeatable read | CALL p() → (1) (2)
true repeatable read | SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE → SET
true serializable | LOAD DATA LOCAL INFILE 'Reader::rows' INTO TABLE t → LOAD 2
true serializable | SET autocommit = 0 → SET
true serializable | DELETE FROM t WHERE id > 1 → DELETE 2 | CREATE TABLE u (id int) → CREATE
`
	if got := c.take(); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	if got := fmt.Sprint(c.acknowledged[:min(2, len(c.acknowledged))]); got != "[COMMIT UPDATE]" {
		t.Errorf("the first replies that acknowledge a write are %s", got)
	}

	for _, size := range []int{300, 70_000, 3000} { // The driver sends a long value ahead, in parts.
		conn, c := connectTapped(t, db.DSN()+"?maxAllowedPacket=2048")
		exec(t, conn, "SELECT length(?), ?", strings.Repeat("x", size), size)
		if got := c.take(); !strings.HasSuffix(got, fmt.Sprintf("xx'), %d → (%[1]d, %[1]d)\n", size)) {
			t.Errorf("a value of %d bytes gives ...%s", size, got[max(0, len(got)-60):])
		}
	}
	conn, c = connectTapped(t, db.DSN()+"?compress=true")
	exec(t, conn, "SELECT 1")
	if got := c.take(); !strings.HasSuffix(got, " | (a connection with compression) → its statements are not shown\n") {
		t.Error(got)
	}
}

// columns has the type of each column, and a function that draws a value as SQL.
var columns = []struct {
	kind string
	draw func() string
}{
	{"tinyint", func() string { return fmt.Sprint(int8(rand.Int())) }},
	{"smallint unsigned", func() string { return fmt.Sprint(uint16(rand.Int())) }},
	{"mediumint", func() string { return fmt.Sprint(rand.N(1<<24) - 1<<23) }},
	{"int", func() string { return fmt.Sprint(int32(rand.Int())) }},
	{"bigint", func() string { return fmt.Sprint(int64(rand.Uint64())) }},
	{"bigint unsigned", func() string { return fmt.Sprint(rand.Uint64()) }},
	{"year", func() string { return fmt.Sprint(1901 + rand.N(200)) }},
	{"float", func() string { return fmt.Sprint(float32(rand.N(400)-200) / 4) }},
	{"double", func() string { return fmt.Sprint(float64(rand.N(40000)-20000) / 16) }},
	{"decimal(8, 2)", func() string { return fmt.Sprintf("-%d.%02d", 1+rand.N(1000), rand.N(100)) }},
	{"date", func() string { return randomTime().Format("'2006-01-02'") }},
	{"datetime(6)", func() string { return randomTime().Format("'2006-01-02 15:04:05.000") + "001'" }},
	{"datetime", func() string { return randomTime().Format("'2006-01-02 00:00:00'") }},
	{"time", func() string { return fmt.Sprintf("'-%02d:%02d:01'", rand.N(800), rand.N(60)) }},
	{"text", func() string { return "'" + strings.Repeat("é", rand.N(200)) + "'" }},
	{"blob", func() string { return fmt.Sprintf("x'ff%04x'", rand.N(1<<16)) }},
}

func randomTime() time.Time { return time.Unix(rand.Int64N(4e9), rand.Int64N(1e9)).UTC() }

// Random rows read as they were written, in the text protocol and in the binary one.
func TestValuesAreDecoded(t *testing.T) {
	var definitions []string
	for i, column := range columns {
		definitions = append(definitions, fmt.Sprintf("c%d %s", i, column.kind))
	}
	db := cluster.New(t).MySQL("db", cluster.SQL("CREATE TABLE t ("+strings.Join(definitions, ", ")+")"))
	conn, c := connectTapped(t, db.DSN())
	prepared, err := conn.PrepareContext(t.Context(), "SELECT * FROM t WHERE ? IS NULL AND ? < ? AND ?")
	if err != nil {
		t.Fatal(err)
	}
	defer prepared.Close()
	for range 50 {
		var values []string
		for _, column := range columns {
			values = append(values, []string{column.draw(), column.draw(), column.draw(), "NULL"}[rand.N(4)])
		}
		row, low, high := "("+strings.Join(values, ", ")+")", -rand.Float64(), rand.Uint64()
		exec(t, conn, "DELETE FROM t")
		exec(t, conn, "INSERT INTO t VALUES "+row)
		c.take()
		exec(t, conn, "SELECT * FROM t")
		if _, err := prepared.Exec(nil, low, high, true); err != nil {
			t.Fatal(err)
		}
		want := fmt.Sprintf("true repeatable read | SELECT * FROM t → %s\n"+
			"true repeatable read | SELECT * FROM t WHERE NULL IS NULL AND %v < %d AND 1 → %[1]s\n", row, low, high)
		if got := c.take(); got != want {
			t.Fatalf("got\n%swant\n%s", got, want)
		}
	}
}
