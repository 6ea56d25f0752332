// Package verdicts has services whose verdicts are known. It runs in a copy of examples/shop.
package verdicts

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/redis/go-redis/v9"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

const schema = `CREATE TABLE accounts (balance int); INSERT INTO accounts VALUES (0);
	CREATE TABLE outbox (sent bool DEFAULT false);
	CREATE TABLE log (overlapped bool) PARTITION BY LIST (overlapped); CREATE TABLE rest PARTITION OF log DEFAULT`

// serve is the service. Its argument is the interval of its background worker.
func serve() {
	ctx := context.Background()
	db, err := pgxpool.New(ctx, "postgres://postgres@db/app?sslmode=disable")
	if err != nil {
		log.Fatal(err)
	}
	cache := redis.NewClient(&redis.Options{Addr: "cache:6379"})
	var active, buffered atomic.Int64
	// overlaps reports whether another request has been under way when this one began.
	overlaps := func() bool {
		defer active.Add(-1)
		defer time.Sleep(2 * time.Second)
		return active.Add(1) > 1
	}
	exec := func(sql string, args ...any) error { _, err := db.Exec(ctx, sql, args...); return err }
	const deposit = "UPDATE accounts SET balance = balance + $1"
	for path, handle := range map[string]func(*http.Request) error{
		"/deposit/{amount}": func(r *http.Request) error { return exec(deposit, r.PathValue("amount")) },
		"/set":              func(*http.Request) error { return exec("UPDATE accounts SET balance = 1") },
		"/reset":            func(*http.Request) error { return exec("UPDATE accounts SET balance = 0") },
		"/draw":             func(*http.Request) error { return exec(deposit, 1+rand.N(10_000)) },
		"/panic": func(*http.Request) error {
			if overlaps() {
				panic("not reentrant")
			}
			return exec(deposit, 1)
		},
		"/hang": func(*http.Request) error {
			if overlaps() {
				time.Sleep(time.Hour)
			}
			return exec(deposit, 1)
		},
		"/impatient": func(*http.Request) error {
			ctx, cancel := context.WithTimeout(ctx, 15*time.Millisecond)
			defer cancel()
			_, err := db.Exec(ctx, deposit, 1)
			return err
		},
		"/enqueue": func(*http.Request) error {
			if overlaps() {
				time.Sleep(30 * time.Second)
			}
			return exec("INSERT INTO outbox DEFAULT VALUES")
		},
		"/buffer": func(*http.Request) error {
			count := buffered.Load()
			overlaps()
			buffered.Store(count + 1)
			return nil
		},
		"/unpooled": func(*http.Request) error {
			conn, err := pgx.Connect(ctx, db.Config().ConnString())
			if err != nil {
				return err
			}
			defer conn.Close(ctx)
			_, err = conn.Exec(ctx, "SELECT pg_sleep(1); UPDATE accounts SET balance = balance + 1")
			return err
		},
		"/log": func(*http.Request) error {
			return errors.Join(exec("INSERT INTO log VALUES ($1)", overlaps()), exec(deposit, 1))
		},
		"/count": func(*http.Request) error {
			count, _ := cache.Get(ctx, "hits:all").Int()
			overlaps()
			return errors.Join(cache.Set(ctx, "hits:all", count+1, 0).Err(), exec(deposit, 1))
		},
	} {
		http.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
			if handle(r) != nil {
				http.Error(w, "internal error", http.StatusInternalServerError)
			}
		})
	}
	http.HandleFunc("POST /private", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) })
	interval, _ := time.ParseDuration(os.Args[1])
	go func() {
		for range time.Tick(interval) {
			_ = errors.Join(exec("UPDATE outbox SET sent = true"), exec(deposit, buffered.Swap(0)))
		}
	}()
	log.Fatal(http.ListenAndServe(":8080", nil))
}

type options struct {
	worker, quiet time.Duration
	tables, keys  []string // ignored in the comparison
	redis         bool
	more          []cluster.PostgresOption
}

func (o options) start(c *cluster.Cluster) *cluster.Postgres {
	db := c.Postgres("db", append(o.more, cluster.SQL(schema))...)
	db.Ignore(o.tables...)
	if o.redis {
		c.Redis("cache").Ignore(o.keys...)
	}
	if o.quiet > 0 {
		c.QuietPeriod(o.quiet)
	}
	c.StartFunc("app", serve, o.worker.String()).WaitForPort(8080)
	return db
}

func post(path string) cluster.Request { return cluster.HTTP("POST", "http://app:8080"+path, "") }

func (o options) twice(t *testing.T, path string) {
	cluster.SerialEquivalence(t, o.start, post(path), post(path))
}

func TestUnauthorized(t *testing.T) {
	cluster.RetrySafety(t, options{}.start, post("/set"), post("/private"))
}

// A crash of this Redis would take the key that the start has written.
func TestVolatileKey(t *testing.T) {
	cluster.RetrySafety(t, func(c *cluster.Cluster) *cluster.Postgres {
		db := options{redis: true}.start(c)
		if _, err := post("/count").Send(); err != nil {
			t.Fatal(err)
		}
		return db
	}, post("/reset"))
}

func TestRandomWrite(t *testing.T)   { options{}.twice(t, "/draw") }
func TestPanic(t *testing.T)         { options{}.twice(t, "/panic") }
func TestHang(t *testing.T)          { options{}.twice(t, "/hang") }
func TestSlowWorker(t *testing.T)    { options{worker: 40 * time.Second}.twice(t, "/enqueue") }
func TestLoggedRace(t *testing.T)    { options{}.twice(t, "/log") }
func TestIgnoredColumn(t *testing.T) { options{tables: []string{"log.over*"}}.twice(t, "/log") }
func TestKeyRace(t *testing.T)       { options{redis: true}.twice(t, "/count") }
func TestIgnoredKey(t *testing.T)    { options{redis: true, keys: []string{"hits:*"}}.twice(t, "/count") }
func TestShortTimeout(t *testing.T)  { options{}.twice(t, "/impatient") }

// The next tests are about the session by which a check reads the tables. This server has no connection to spare.
func TestFewConnections(t *testing.T) {
	options{more: []cluster.PostgresOption{
		cluster.Setting("max_connections", "2"), cluster.Setting("superuser_reserved_connections", "0"),
	}}.twice(t, "/unpooled")
}

func TestIdleSessionsEnd(t *testing.T) {
	options{more: []cluster.PostgresOption{cluster.Setting("idle_session_timeout", "2s")}}.twice(t, "/unpooled")
}

// After SIGTERM, PostgreSQL waits until all sessions have ended.
func TestGracefulRestart(t *testing.T) {
	var db *cluster.Postgres
	restart := cluster.Request{Name: "restart", Send: func() (string, error) {
		db.Signal(syscall.SIGTERM)
		db.Wait()
		db.Restart()
		return "", nil
	}}
	later := cluster.Request{Name: "later", Send: func() (string, error) {
		time.Sleep(time.Minute)
		return post("/unpooled").Send()
	}}
	cluster.SerialEquivalence(t, func(c *cluster.Cluster) *cluster.Postgres {
		db = options{}.start(c)
		return db
	}, restart, later)
}

func TestQuietPeriod(t *testing.T) {
	options{worker: 7 * time.Minute, quiet: 8 * time.Minute}.twice(t, "/buffer")
}

// The shared serial runs have another amount, under the same name.
func TestRandomAmount(t *testing.T) {
	amount := sync.OnceValue(func() int { return 1 + rand.N(1000) })
	deposit := cluster.Request{Name: "deposit", Send: func() (string, error) {
		return post(fmt.Sprint("/deposit/", amount())).Send()
	}}
	cluster.SerialEquivalence(t, options{}.start, deposit, deposit)
}
