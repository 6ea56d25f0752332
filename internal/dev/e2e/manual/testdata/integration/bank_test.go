package bank

import (
	"bufio"
	"database/sql"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"

	_ "github.com/lib/pq"
)

// db is opened, and used, while the package is initialized.
var db = func() *sql.DB {
	db, err := sql.Open("postgres", os.Getenv("BANK_URL"))
	if err == nil {
		err = db.Ping()
	}
	if err != nil {
		log.Fatal(err)
	}
	return db
}()

func TestMain(m *testing.M) {
	if _, err := db.Exec("INSERT INTO accounts VALUES ('ann', 100)"); err != nil { // a second one would fail
		log.Fatal(err)
	}
	m.Run()
	if _, err := db.Exec("SELECT pg_sleep(1)"); err != nil {
		log.Print(err)
	}
}

func deposits(t *testing.T, lock bool) {
	var running sync.WaitGroup
	for i := range 2 {
		running.Go(func() {
			time.Sleep(time.Duration(i) * time.Millisecond) // usually the first one has finished by then
			if err := Deposit(db, "ann", lock); err != nil {
				t.Error(err)
			}
		})
	}
	running.Wait()
	var balance int
	if err := db.QueryRow("SELECT balance FROM accounts").Scan(&balance); err != nil || balance != 120 {
		t.Errorf("the balance is %d, want 120 (%v)", balance, err)
	}
}

func TestUnlocked(t *testing.T) { deposits(t, false) }
func TestLocked(t *testing.T)   { deposits(t, true) }

func TestMySQL(t *testing.T) { t.Skip("MYSQL_URL is not set") }

func TestAddresses(t *testing.T) {
	for _, source := range []string{"", "host=::1", "host=/var/run/postgresql", "user=postgres dbname=postgres"} {
		other, err := sql.Open("postgres", source)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(other.Ping(), other.Close()); err != nil {
			t.Errorf("%q: %v", source, err)
		}
	}
	if _, err := net.Listen("tcp", ":5432"); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("the port of PostgreSQL is free: %v", err)
	}
	began := time.Now()
	if conn, err := net.Dial("tcp", "localhost:5432"); err != nil || conn.Close() != nil {
		t.Errorf("no connection: %v", err)
	} else if took := time.Since(began); took < 2*time.Millisecond {
		t.Errorf("a connection takes %v of virtual time, less than with any real PostgreSQL", took)
	}
	if token := os.Getenv("BANK_TOKEN"); token == "" {
		t.Error("BANK_TOKEN is not set")
	}
	t.Run("TLS", func(t *testing.T) { t.Skip("there is no certificate") })
	t.Run("Redis", func(t *testing.T) {
		conn, err := net.Dial("tcp", "127.0.0.1:6379")
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		fmt.Fprint(conn, "INCR visits\r\n")
		reply, err := bufio.NewReader(conn).ReadString('\n')
		if reply != ":42\r\n" || conn.RemoteAddr().String() != "127.0.0.1:6379" {
			t.Errorf("%v has replied %q, %v", conn.RemoteAddr(), reply, err)
		}
	})
	t.Run("lease", leaseExpires)
	t.Run("queue", lockedRowIsSkipped)
}

// Libraries for locks take a lease by a script, and rely on the server's clock to end it.
func leaseExpires(t *testing.T) {
	conn, err := net.Dial("tcp", "127.0.0.1:6379")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	replies := bufio.NewReader(conn)
	for range 2 {
		fmt.Fprint(conn, `EVAL "return redis.call('SET', KEYS[1], 'ann', 'NX', 'PX', 20)" 1 lease`+"\r\n")
		if reply, err := replies.ReadString('\n'); reply != "+OK\r\n" {
			t.Fatalf("the lease is not free: %q, %v", reply, err)
		}
		time.Sleep(30 * time.Millisecond)
	}
}

// Libraries for queues give each job to one of several open transactions.
func lockedRowIsSkipped(t *testing.T) {
	for _, want := range []error{nil, sql.ErrNoRows} {
		tx, err := db.Begin()
		if err != nil {
			t.Fatal(err)
		}
		defer tx.Rollback()
		if err := tx.QueryRow("SELECT name FROM accounts FOR UPDATE SKIP LOCKED").Scan(new(string)); err != want {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}
