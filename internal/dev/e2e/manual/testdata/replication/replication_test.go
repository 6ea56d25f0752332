// Package replication has tests of standbys, replicas and Sentinels, which all pass. They run in a copy of
// examples/programs.
package replication

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/redis/go-redis/v9"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

var notes = cluster.SQL("CREATE TABLE notes (id int); INSERT INTO notes VALUES (0)")

func equal[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func count(db *cluster.Postgres) string { return db.Query("SELECT count(*) FROM notes")[0][0] }

func awaitCount(c *cluster.Cluster, db *cluster.Postgres, want string) {
	c.Eventually(db.Name()+" catches up", time.Minute, func() error {
		if got := count(db); got != want {
			time.Sleep(2 * time.Second)
			return fmt.Errorf("it has %s notes, want %s", got, want)
		}
		return nil
	})
}

// addAndRecycle adds a note, and does what makes a server without wal_keep_size remove the WAL that has it.
func addAndRecycle(db *cluster.Postgres) {
	db.Query("INSERT INTO notes VALUES (1)")
	for range 2 {
		db.Query("SELECT pg_switch_wal(); CHECKPOINT")
	}
}

func TestAStandbyOfAUsedPrimary(t *testing.T) {
	c := cluster.New(t)
	primary := c.Postgres("db1", notes, cluster.Setting("max_connections", "120"),
		cluster.SQL("SELECT pg_create_physical_replication_slot('archive')"))
	addAndRecycle(primary)
	standby := c.Postgres("db-2.test", cluster.StandbyOf(primary), cluster.Setting("work_mem", "5MB"))
	equal(t, count(standby), "2")
	equal(t, fmt.Sprint(standby.Query(`SELECT current_setting('max_connections'), current_setting('work_mem'),
		pg_is_in_recovery(), (SELECT count(*) FROM pg_replication_slots)`)), "[[120 5MB t 0]]")
}

func TestAStandbyCatchesUpAfterFaults(t *testing.T) {
	c := cluster.New(t)
	primary := c.Postgres("db1", notes)
	standby := c.Postgres("db2", cluster.StandbyOf(primary))
	for i, fault := range []struct{ begin, end func() }{
		{standby.Kill, func() { standby.Restart() }},
		{standby.PowerOff, func() { standby.Restart() }},
		{func() { c.Partition(standby.Node); time.Sleep(70 * time.Second) }, c.Heal}, // Both ends time out.
		{func() { primary.Kill(); primary.Restart() }, func() {}},
	} {
		fault.begin()
		addAndRecycle(primary)
		fault.end()
		awaitCount(c, standby, fmt.Sprint(i+2))
	}
}

func TestASynchronousStandbyIsPromoted(t *testing.T) {
	c := cluster.New(t)
	primary := c.Postgres("db1", notes, cluster.Setting("synchronous_standby_names", "db2"),
		cluster.MigrateFunc(func(url string) error { return execute(t, url, "INSERT INTO notes VALUES (1)") }))
	standby := c.Postgres("db2", cluster.StandbyOf(primary))
	other := c.Postgres("db3", cluster.StandbyOf(primary))
	equal(t, fmt.Sprint(primary.Query("SELECT application_name, sync_state FROM pg_stat_replication ORDER BY 1")),
		"[[db2 sync] [db3 async]]")

	c.Partition(standby.Node)
	time.AfterFunc(3*time.Second, c.Heal)
	began := time.Now()
	primary.Query("INSERT INTO notes VALUES (2)")
	equal(t, time.Since(began) >= 3*time.Second, true)

	primary.Kill()
	standby.Promote()
	standby.Query("INSERT INTO notes VALUES (3)") // The commit waits for no standby.
	standby.Kill()
	standby.Restart()
	standby.Query("INSERT INTO notes VALUES (4)")
	equal(t, count(c.Postgres("db4", cluster.StandbyOf(standby))), "5")

	other.Query("ALTER SYSTEM SET primary_conninfo = 'host=db2 user=postgres'")
	other.Query("SELECT pg_reload_conf()")
	awaitCount(c, other, "5")
}

func TestAFailoverLastsOverRestarts(t *testing.T) {
	const password = "secret"
	c := cluster.New(t)
	client := func(server *cluster.Redis) *redis.Client {
		client := redis.NewClient(&redis.Options{Addr: server.Address(), Password: password})
		t.Cleanup(func() { client.Close() })
		return client
	}
	first := c.Redis("r1", "--requirepass", password, "--appendonly", "yes")
	equal(t, client(first).Set(t.Context(), "early", "1", 0).Err(), nil)
	second := c.RedisReplica("r2", first)
	equal(t, client(second).Get(t.Context(), "early").Val(), "1")
	sentinels := c.Sentinels(first, "s1", "s2", "s3")
	equal(t, fmt.Sprint(sentinels.Addresses()), "[s1:26379 s2:26379 s3:26379]")
	equal(t, sentinels.Primary().Name(), "r1")

	first.Kill()
	equal(t, sentinels.Primary().Name(), "r2")
	sentinels.Set("down-after-milliseconds", "30000")
	equal(t, client(second).Set(t.Context(), "late", "2", 0).Err(), nil)
	for _, n := range []*cluster.Node{second.Node, sentinels.Nodes[0]} {
		n.Kill()
		n.Restart()
	}
	first.Restart()
	equal(t, sentinels.Primary().Name(), "r2")
	old := client(first)
	c.Eventually("r1 follows r2", time.Minute, func() error {
		time.Sleep(time.Second)
		return old.Get(t.Context(), "late").Err()
	})
}

// refusing is a test that only notes why it ends.
type refusing struct {
	*testing.T
	message string
}

func (r *refusing) Fatal(args ...any) { r.Fatalf("%s", fmt.Sprint(args...)) }

func (r *refusing) Fatalf(format string, args ...any) {
	r.message = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func (r *refusing) require(want string, misuse func()) {
	r.Helper()
	r.message = ""
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		misuse()
	}()
	<-ended
	if !strings.Contains(r.message, want) {
		r.Errorf("the error is %q, want %q", r.message, want)
	}
}

func TestMisuseOfStandbys(t *testing.T) {
	r := &refusing{T: t}
	c := cluster.New(r)
	primary := c.Postgres("db1", cluster.Setting("max_connections", "20"))
	of := cluster.StandbyOf(primary)
	c.Postgres("good", of).Kill() // The standby has a lower limit than the server that has made the files.
	r.require("needs a server", func() { c.Postgres("a", cluster.StandbyOf(nil)) })
	r.require("one primary", func() { c.Postgres("b", of, of) })
	r.require("give Migrations, SQL and MigrateFunc to db1", func() { c.Postgres("c", of, notes) })
	r.require("db1: it is no standby", primary.Promote)
	r.require(`slot "none" does not exist`, func() { c.Postgres("d", of, cluster.Setting("primary_slot_name", "none")) })
	closed := c.Postgres("db2", cluster.Setting("max_wal_senders", "0"))
	r.require("db2 serves no standby", func() { c.Postgres("e", cluster.StandbyOf(closed)) })
}

func TestMisuseOfReplicas(t *testing.T) {
	r := &refusing{T: t}
	c := cluster.New(r)
	primary := c.Redis("r1")
	r.require("must be a server", func() { c.RedisReplica("a", nil) })
	r.require("RedisReplica sets that", func() { c.RedisReplica("b", primary, "--replicaof", "r1", "6379") })
	r.require("call RedisReplica first", func() { c.Sentinels(primary, "c") })
	replica := c.RedisReplica("r2", primary)
	r.require("there are no names", func() { c.Sentinels(primary) })
	r.require("r2 is a replica", func() { c.Sentinels(replica, "d") })
	sentinels := c.Sentinels(primary, "s1")
	r.require("set patience of s1: ERR", func() { sentinels.Set("patience", "1") })
}

func execute(t *testing.T, url, sql string) error {
	conn, err := pgx.Connect(t.Context(), url)
	if err != nil {
		return err
	}
	defer conn.Close(t.Context())
	_, err = conn.Exec(t.Context(), sql)
	return err
}
