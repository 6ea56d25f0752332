package servers

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// The isolation levels of PostgreSQL, weakest first.
var levels = []string{"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"}

// anomaly is a row of the table of Hermitage (github.com/ept/hermitage). The table t begins with the rows a and b, whose
// values are 0.
type anomaly struct {
	name         string
	levels       int      // how many of the weakest levels allow it
	transactions []string // statements, separated by semicolons
	// shows reports the anomaly from seen: each transaction's reads ("!" at the end if it failed), then t's values.
	shows func(seen []string) bool
}

const (
	readA, readB = "SELECT v FROM t WHERE k = 'a';", "SELECT v FROM t WHERE k = 'b';"
	countNew     = "SELECT count(*) FROM t WHERE v = 9;"
)

func write(key string, value int) string {
	return fmt.Sprintf("UPDATE t SET v = %d WHERE k = '%s';", value, key)
}

var anomalies = []anomaly{
	{"G0, write cycles", 0, []string{write("a", 1) + write("b", 1), write("a", 2) + write("b", 2)},
		func(s []string) bool { return s[2] == "12" || s[2] == "21" }},
	{"G1a, aborted reads", 0, []string{write("a", 1) + "ROLLBACK;", readA + readA},
		func(s []string) bool { return strings.Contains(s[1], "1") }},
	{"G1b, intermediate reads", 0, []string{write("a", 1) + write("a", 2), readA + readA},
		func(s []string) bool { return strings.Contains(s[1], "1") }},
	{"G1c, circular information flow", 0, []string{write("a", 1) + readB, write("b", 2) + readA},
		func(s []string) bool { return s[0] == "2" && s[1] == "1" }},
	{"OTV, observed transaction vanishes", 0, []string{write("a", 1) + write("b", 1), readA + readB},
		func(s []string) bool { return s[1] == "10" }},
	{"PMP, predicate-many-preceders", 1, []string{"INSERT INTO t VALUES ('c', 9);", countNew + countNew},
		func(s []string) bool { return s[1] == "01" }},
	{"P4, lost update", 1, []string{readA + write("a", 1), readA + write("a", 1)},
		func(s []string) bool { return s[0] == "0" && s[1] == "0" }},
	{"G-single, read skew", 1, []string{write("a", 1) + write("b", 1), readA + readB},
		func(s []string) bool { return s[1] == "01" }},
	{"G2-item, write skew", 2, []string{readB + write("a", 1), readA + write("b", 1)},
		func(s []string) bool { return s[0] == "0" && s[1] == "0" }},
	{"G2, write skew on predicates", 2,
		[]string{countNew + "INSERT INTO t VALUES ('c', 9);", countNew + "INSERT INTO t VALUES ('d', 9);"},
		func(s []string) bool { return s[0] == "0" && s[1] == "0" }},
}

// Each anomaly occurs at the levels at which PostgreSQL allows it, and at no other. Statements come at random times.
func TestIsolationLevels(t *testing.T) {
	const roundsIfAllowed, roundsIfForbidden = 1000, 20
	db := cluster.New(t).Postgres("db", cluster.SQL("CREATE TABLE t (k text PRIMARY KEY, v int)"))
	conns := []*pgx.Conn{connect(t, db.URL()), connect(t, db.URL())}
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
func race(t *testing.T, conns []*pgx.Conn, level string, transactions []string) []string {
	exec(t, conns[0], "DELETE FROM t; INSERT INTO t VALUES ('a', 0), ('b', 0)", "")
	seen := make([]string, len(transactions))
	var all sync.WaitGroup
	for i, statements := range transactions {
		all.Go(func() {
			for sql := range strings.SplitSeq("BEGIN ISOLATION LEVEL "+level+";"+statements+"COMMIT", ";") {
				time.Sleep(time.Millisecond << rand.N(8))
				seen[i] += values(t, conns[i], sql)
			}
		})
	}
	all.Wait()
	return append(seen, values(t, conns[0], "SELECT v FROM t ORDER BY k"))
}

// values returns the values of a statement's result as one string, or "!" if it fails.
func values(t *testing.T, conn *pgx.Conn, sql string) string {
	results, err := conn.PgConn().Exec(t.Context(), sql).ReadAll()
	if err != nil {
		return "!"
	}
	return string(slices.Concat(slices.Concat(results[0].Rows...)...))
}
