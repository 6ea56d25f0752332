package servers

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// The isolation levels of InnoDB, weakest first.
var levels = []string{"READ UNCOMMITTED", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"}

// anomaly is a column of the table of Hermitage (github.com/ept/hermitage). The table t begins with the rows a and b,
// whose values are 0.
type anomaly struct {
	name         string
	levels       int      // how many isolation levels allow the anomaly, from the weakest
	transactions []string // Each has statements that end in semicolons.
	// shows reports the anomaly from seen: each transaction's reads ("!" at the end if it failed), then t's values.
	shows func(seen []string) bool
}

const (
	readA, readB = "SELECT v FROM t WHERE k = 'a';", "SELECT v FROM t WHERE k = 'b';"
	countNew     = "SELECT count(*) FROM t WHERE v = 9;"
	countChanged = "SELECT row_count();"
)

func write(key string, value int) string {
	return fmt.Sprintf("UPDATE t SET v = %d WHERE k = '%s';", value, key)
}

// REPEATABLE READ prevents the anomalies PMP and G-single only for reads: a write's WHERE sees the latest rows.
var anomalies = []anomaly{
	{"G0, write cycles", 0, []string{write("a", 1) + write("b", 1), write("a", 2) + write("b", 2)},
		func(s []string) bool { return s[2] == "12" || s[2] == "21" }},
	{"G1a, aborted reads", 1, []string{write("a", 1) + "ROLLBACK;", readA + readA},
		func(s []string) bool { return strings.Contains(s[1], "1") }},
	{"G1b, intermediate reads", 1, []string{write("a", 1) + write("a", 2), readA + readA},
		func(s []string) bool { return strings.Contains(s[1], "1") }},
	{"G1c, circular information flow", 1, []string{write("a", 1) + readB, write("b", 2) + readA},
		func(s []string) bool { return s[0] == "2" && s[1] == "1" }},
	{"OTV, observed transaction vanishes", 1, []string{write("a", 1) + write("b", 1), readA + readB},
		func(s []string) bool { return s[1] == "10" }},
	{"PMP, predicate-many-preceders", 2, []string{"INSERT INTO t VALUES ('c', 9);", countNew + countNew},
		func(s []string) bool { return s[1] == "01" }},
	{"PMP in a write", 3,
		[]string{"INSERT INTO t VALUES ('c', 9);", countNew + "DELETE FROM t WHERE v = 9;" + countChanged},
		func(s []string) bool { return s[1] == "01" }},
	{"P4, lost update", 3, []string{readA + write("a", 1), readA + write("a", 1)},
		func(s []string) bool { return s[0] == "0" && s[1] == "0" }},
	{"G-single, read skew", 2, []string{write("a", 1) + write("b", 1), readA + readB},
		func(s []string) bool { return s[1] == "01" }},
	{"G-single in a write", 3,
		[]string{write("a", 1) + write("b", 1), readA + "DELETE FROM t WHERE k = 'b' AND v = 1;" + countChanged},
		func(s []string) bool { return s[0] == "" && s[1] == "01" }},
	{"G2-item, write skew", 3, []string{readB + write("a", 1), readA + write("b", 1)},
		func(s []string) bool { return s[0] == "0" && s[1] == "0" }},
	{"G2, write skew on predicates", 3,
		[]string{countNew + "INSERT INTO t VALUES ('c', 9);", countNew + "INSERT INTO t VALUES ('d', 9);"},
		func(s []string) bool { return s[0] == "0" && s[1] == "0" }},
}

// Each anomaly occurs at the levels at which InnoDB allows it, and at no other. Statements come at random times.
func TestIsolationLevels(t *testing.T) {
	const roundsIfAllowed, roundsIfForbidden = 1000, 20
	db := cluster.New(t).MySQL("db", cluster.SQL("CREATE TABLE t (k char(1) PRIMARY KEY, v int)"),
		cluster.Setting("loose_innodb_snapshot_isolation", "OFF")) // MariaDB 11.6 turns it on, and then allows less.
	conns := []*sql.Conn{connect(t, db.DSN()), connect(t, db.DSN())}
	for _, a := range anomalies {
		for i, level := range levels {
			allowed, rounds, occurred := i < a.levels, roundsIfForbidden, false
			if allowed {
				rounds = roundsIfAllowed
			}
			for ; rounds > 0 && !occurred; rounds-- {
				occurred = a.shows(race(t, conns, level, a.transactions))
			}
			if occurred != allowed {
				t.Errorf("%s at %s: occurred is %t, want %t", a.name, level, occurred, allowed)
			}
		}
	}
}

// race runs transactions concurrently, and returns what they have seen.
func race(t *testing.T, conns []*sql.Conn, level string, transactions []string) []string {
	exec(t, conns[0], "DELETE FROM t")
	exec(t, conns[0], "INSERT INTO t VALUES ('a', 0), ('b', 0)")
	seen := make([]string, len(transactions))
	var all sync.WaitGroup
	for i, statements := range transactions {
		exec(t, conns[i], "SET TRANSACTION ISOLATION LEVEL "+level)
		exec(t, conns[i], "BEGIN")
		all.Go(func() {
			for statement := range strings.SplitSeq(statements+"COMMIT", ";") {
				time.Sleep(time.Millisecond << rand.N(6))
				if seen[i] += values(t, conns[i], statement); strings.HasSuffix(seen[i], "!") {
					values(t, conns[i], "ROLLBACK")
					return
				}
			}
		})
	}
	all.Wait()
	return append(seen, values(t, conns[0], "SELECT v FROM t ORDER BY k"))
}

// values returns the values of a one-column result as one string, or "!" if the statement fails.
func values(t *testing.T, conn *sql.Conn, statement string) (all string) {
	rows, err := conn.QueryContext(t.Context(), statement)
	if err != nil {
		return "!"
	}
	defer rows.Close()
	for rows.Next() {
		var value string
		if err := rows.Scan(&value); err != nil {
			t.Error(err)
		}
		all += value
	}
	if rows.Err() != nil {
		return "!"
	}
	return all
}
