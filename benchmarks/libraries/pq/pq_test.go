package pq

import (
	"database/sql"
	"testing"
	"time"

	_ "github.com/lib/pq"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestExecRunsAtMostOnce(t *testing.T) {
	c := cluster.New(t)
	server := c.Postgres("db", cluster.SQL("CREATE TABLE calls (n int)"))
	db, err := sql.Open("postgres", server.URL())
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	c.Disturb(cluster.Cuts, cluster.Crashes, cluster.Pauses, cluster.SlowLinks)
	for n := range 50 {
		if _, err := db.Exec("INSERT INTO calls VALUES ($1)", n); err != nil {
			time.Sleep(200 * time.Millisecond)
		}
	}
	c.Calm()
	if repeated := server.Query("SELECT n FROM calls GROUP BY n HAVING count(*) > 1"); len(repeated) > 0 {
		t.Fatalf("call %s has inserted several rows", repeated[0][0])
	}
}
