package files

import (
	"bufio"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// Each of these tests prints whether the server has lost a write that it has confirmed.

func TestPostgres(t *testing.T)             { insertUntilPowerCut(t) }
func TestPostgresWithoutFsync(t *testing.T) { insertUntilPowerCut(t, cluster.Setting("fsync", "off")) }
func TestRedisAlways(t *testing.T)          { countUntilPowerCut(t, "always") }
func TestRedisEverySecond(t *testing.T)     { countUntilPowerCut(t, "everysec") }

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
	increment := func() string {
		conn, err := net.Dial("tcp", r.Address())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		fmt.Fprint(conn, "INCR count\r\n")
		reply, _ := bufio.NewReader(conn).ReadString('\n')
		return reply
	}
	for range 3 {
		increment()
	}
	r.PowerOff()
	r.Restart()
	time.Sleep(time.Second)
	fmt.Println("lost:", increment() != ":4\r\n")
}
