package files

import (
	"bufio"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// Each of these four tests prints whether the server has lost a write that it has confirmed.

func TestPostgres(t *testing.T)             { insertUntilPowerCut(t) }
func TestPostgresWithoutFsync(t *testing.T) { insertUntilPowerCut(t, cluster.Setting("fsync", "off")) }
func TestRedisAlways(t *testing.T)          { countUntilPowerCut(t, "always") }
func TestRedisEverySecond(t *testing.T)     { countUntilPowerCut(t, "everysec") }

// The first operations of a start create the lock file.
func TestPostgresStartsAfterAPowerCutInItsStart(t *testing.T) {
	db := cluster.New(t).Postgres("db")
	for operation := 1; operation <= 4; operation++ {
		db.Kill()
		db.CutPowerAt(operation, true)
		db.Restart()
		db.Wait()
		db.Restart()
	}
	db.Query("SELECT 1")
}

func TestRedisStartsAfterAPowerCutBeforeASync(t *testing.T) {
	r := cluster.New(t).Redis("r", "--appendonly", "yes", "--appendfsync", "always")
	increment(t, r)
	r.CutPowerAt(1, true)
	increment(t, r)
	for range r.Disk().CrashStates(20) {
		r.Restart()
		time.Sleep(time.Second)
		if reply := increment(t, r); reply != ":2\r\n" && reply != ":3\r\n" {
			t.Errorf("the count is %q", reply)
		}
		r.Kill()
	}
}

func insertUntilPowerCut(t *testing.T, options ...cluster.PostgresOption) {
	db := cluster.New(t).Postgres("db", append(options, cluster.SQL("CREATE TABLE notes (id int PRIMARY KEY)"))...)
	for id := range 3 {
		db.Query(fmt.Sprintf("INSERT INTO notes VALUES (%d)", id))
	}
	db.PowerOff()
	db.Restart()
	fmt.Println("lost:", db.Query("SELECT count(*) FROM notes")[0][0] != "3")
}

func countUntilPowerCut(t *testing.T, appendfsync string) {
	r := cluster.New(t).Redis("r", "--appendonly", "yes", "--appendfsync", appendfsync)
	for range 3 {
		increment(t, r)
	}
	r.PowerOff()
	r.Restart()
	time.Sleep(time.Second)
	fmt.Println("lost:", increment(t, r) != ":4\r\n")
}

func increment(t *testing.T, r *cluster.Redis) (reply string) {
	conn, err := net.Dial("tcp", r.Address())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(time.Second))
	fmt.Fprint(conn, "INCR count\r\n")
	reply, _ = bufio.NewReader(conn).ReadString('\n')
	return reply
}
