package programs

import (
	"testing"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// The client is an installed program, too. psql commits each statement of a script by itself, so a broken connection
// leaves half of a transfer.
func TestBugScript(t *testing.T)   { runScript(t) }
func TestFixedScript(t *testing.T) { runScript(t, "--single-transaction") }

func runScript(t *testing.T, flags ...string) {
	c := cluster.New(t)
	db := c.Postgres("db", cluster.SQL(`CREATE TABLE accounts (name text, balance int);
		INSERT INTO accounts VALUES ('ann', 100), ('bob', 100)`))
	args := append(flags, "--no-psqlrc", "--set=ON_ERROR_STOP=1", "--file=testdata/transfer.sql", db.URL())
	if output, code := c.Run("first", "psql", args...); code != 0 {
		t.Fatalf("without faults, psql exits with %d:\n%s", code, output)
	}
	c.Disturb(cluster.Cuts)
	c.Run("second", "psql", args...) // the transfer may fail, but must lose no money
	c.Calm()
	if sum := db.Query("SELECT sum(balance) FROM accounts")[0][0]; sum != "200" {
		t.Fatalf("the accounts have %s of 200", sum)
	}
}
