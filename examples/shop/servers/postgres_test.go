package servers

import (
	"context"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

var accounts = cluster.SQL("CREATE TABLE accounts (balance int); INSERT INTO accounts VALUES (100)")

func connect(t *testing.T, url string) *pgx.Conn {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close(context.Background()) })
	return conn
}

// exec runs statements. They must fail with an error that contains wantError, or succeed if that is empty.
func exec(t *testing.T, conn *pgx.Conn, sql, wantError string) {
	t.Helper()
	_, err := conn.Exec(t.Context(), sql)
	if (err == nil) != (wantError == "") || err != nil && !strings.Contains(err.Error(), wantError) {
		t.Fatalf("%.100s: %v, want %q", sql, err, wantError)
	}
}

// takes fails the test unless do takes the time want, plus a little for the network.
func takes(t *testing.T, want time.Duration, do func()) {
	t.Helper()
	began := time.Now()
	do()
	if took := time.Since(began); took < want || took > want+500*time.Millisecond {
		t.Fatalf("it took %v, want %v", took, want)
	}
}

func equal[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func TestPostgresHasVirtualTime(t *testing.T) {
	db := cluster.New(t).Postgres("db", accounts)
	a, b := connect(t, db.URL()), connect(t, db.URL())
	db.SetClock(time.Hour)
	var now time.Time
	if err := a.QueryRow(t.Context(), "SELECT now()").Scan(&now); err != nil {
		t.Fatal(err)
	}
	equal(t, time.Until(now).Round(time.Second), time.Hour)
	takes(t, time.Minute, func() { exec(t, a, "SELECT pg_sleep(60)", "") })
	exec(t, a, "SET statement_timeout = '5s'", "")
	takes(t, 5*time.Second, func() { exec(t, a, "SELECT pg_sleep(60)", "statement timeout") })

	exec(t, b, "BEGIN; UPDATE accounts SET balance = 0; SELECT pg_advisory_lock(1)", "")
	takes(t, 2*time.Second, func() { exec(t, a, "SET lock_timeout = '2s'; DELETE FROM accounts", "lock timeout") })
	time.AfterFunc(time.Second, func() { a.PgConn().CancelRequest(t.Context()) })
	takes(t, time.Second, func() { exec(t, a, "SELECT pg_advisory_lock(1)", "user request") })
}

func TestPostgresHasItsUsualFeatures(t *testing.T) {
	db := cluster.New(t).Postgres("db", accounts, cluster.Setting("max_connections", "20"))
	equal(t, db.Query("SHOW max_connections")[0][0], "20")
	admin := connect(t, "postgres://postgres:anything@db/postgres")
	exec(t, admin, "CREATE ROLE ann LOGIN PASSWORD 'secret'", "")
	exec(t, admin, "CREATE DATABASE anns OWNER ann", "")
	if _, err := pgx.Connect(t.Context(), "postgres://ann:wrong@db/anns"); err == nil {
		t.Fatal("a wrong password is accepted")
	}
	ann := connect(t, "postgres://ann:secret@db/anns")
	exec(t, ann, "CREATE EXTENSION pgcrypto; CREATE EXTENSION hstore", "")
	exec(t, ann, "SELECT gen_random_bytes(16), gen_random_uuid(), random(), pg_backend_pid(), 'a=>1'::hstore", "")
	exec(t, admin, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'ann'", "")
	if ann.Ping(t.Context()) == nil {
		t.Fatal("the session is not terminated")
	}

	listener := connect(t, db.URL())
	exec(t, listener, "LISTEN news", "")
	db.Query("NOTIFY news, 'hello'")
	if news, err := listener.WaitForNotification(t.Context()); err != nil || news.Payload != "hello" {
		t.Fatal(news, err)
	}
	const large = 3 << 20
	equal(t, len(db.Query("SELECT '" + strings.Repeat("x", large) + "'")[0][0]), large)
	equal(t, db.Query(`SELECT set_config(name, 'on', false) FROM pg_settings
		WHERE name IN ('force_parallel_mode', 'debug_parallel_query'); SELECT sum(balance) FROM accounts`)[0][0], "100")
}

func TestPostgresRecoversFromItsLog(t *testing.T) {
	db := cluster.New(t).Postgres("db", accounts)
	db.Query("UPDATE accounts SET balance = 110")
	exec(t, connect(t, db.URL()), "BEGIN; UPDATE accounts SET balance = 0", "")
	db.PowerOff()
	db.Restart()
	equal(t, db.Query("SELECT balance FROM accounts")[0][0], "110")
	equal(t, strings.Contains(db.Output(), "redo done"), true)
	db.Signal(syscall.SIGINT)
	equal(t, db.Wait(), 0)
}

// A client whose machine has lost its power holds its locks until the server's keep-alive notices that.
func TestPostgresNoticesASilentClient(t *testing.T) {
	c := cluster.New(t)
	db := c.Postgres("db", cluster.Setting("tcp_keepalives_idle", "10"), cluster.Setting("tcp_keepalives_interval", "1"))
	holder := c.StartFunc("holder", func() {
		conn, err := pgx.Connect(context.Background(), "postgres://postgres@db/app")
		if err == nil {
			conn.Exec(context.Background(), "SELECT pg_advisory_lock(1)")
			time.Sleep(time.Hour)
			conn.Close(context.Background())
		}
	})
	time.Sleep(2 * time.Second)
	holder.PowerOff()
	began := time.Now()
	db.Query("SELECT pg_advisory_lock(1)")
	if took := time.Since(began); took < 15*time.Second || took > 20*time.Second {
		t.Fatalf("the lock was free after %v, want 19s after it was taken", took)
	}
}

func TestAMigrationFunctionLeavesOnlyItsSnapshot(t *testing.T) {
	called := false
	db := cluster.New(t).Postgres("db", accounts, cluster.MigrateFunc(func(url string) error {
		called = true
		_, err := connect(t, url).Exec(t.Context(), "ALTER TABLE accounts ADD created timestamptz DEFAULT now()")
		return err
	}))
	equal(t, called, false)
	equal(t, db.Query("DELETE FROM accounts RETURNING created < now()")[0][0], "t") // the next run has the row again
}
