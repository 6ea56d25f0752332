package pq

import (
	"database/sql"
	"testing"
	"time"

	_ "github.com/lib/pq"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

const insert = "INSERT INTO calls VALUES ($1)"

func TestExecRunsAtMostOnce(t *testing.T) {
	checkAtMostOnce(t, func(db *sql.DB, n int) error {
		_, err := db.Exec(insert, n)
		return err
	})
}

// TestFixed is the corrected form of the test above: on a single connection, database/sql repeats no statement.
func TestFixed(t *testing.T) {
	checkAtMostOnce(t, func(db *sql.DB, n int) error {
		conn, err := db.Conn(t.Context())
		if err != nil {
			return err
		}
		defer conn.Close()
		_, err = conn.ExecContext(t.Context(), insert, n)
		return err
	})
}

func checkAtMostOnce(t *testing.T, call func(db *sql.DB, n int) error) {
	c := cluster.New(t)
	server := c.Postgres("db", cluster.SQL("CREATE TABLE calls (n int)"))
	db, err := sql.Open("postgres", server.URL())
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	c.Disturb(cluster.Cuts, cluster.Crashes, cluster.Pauses, cluster.SlowLinks)
	for n := range 50 {
		if err := call(db, n); err != nil {
			time.Sleep(200 * time.Millisecond)
		}
	}
	c.Calm()
	if repeated := server.Query("SELECT n FROM calls GROUP BY n HAVING count(*) > 1"); len(repeated) > 0 {
		t.Fatalf("call %s has inserted several rows", repeated[0][0])
	}
}
