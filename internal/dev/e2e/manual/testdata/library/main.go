// Command library has a route for each kind of verdict of windtunnel races. It runs in a copy of examples/shop.
package main

import (
	"context"
	"log"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	_ "github.com/windtunnel/windtunnel/examples/shop/library/early"
)

var db = must(pgxpool.New(context.Background(), "postgres://postgres@localhost/postgres"))

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// rows returns the number of rows that a statement finds or changes.
func rows(sql string, args ...any) int64 {
	return must(db.Exec(context.Background(), sql, args...)).RowsAffected()
}

func route(name string, handle func(*http.Request)) {
	http.HandleFunc("POST /"+name, func(_ http.ResponseWriter, r *http.Request) { handle(r) })
}

func main() {
	route("remind", func(*http.Request) { // Only the stand-in sees its race.
		if rows("SELECT FROM books WHERE NOT reminded") > 0 {
			must(http.Post("http://post.test/letters", "", nil)).Body.Close()
			time.Sleep(10 * time.Millisecond)
			rows("UPDATE books SET reminded = true")
		}
	})
	route("visit", func(r *http.Request) { // a correct route that stores other values in each real run
		began := time.Now()
		rows("SELECT FROM books")
		rows("INSERT INTO visits VALUES ($1, inet_client_port(), $2, $3)",
			r.RemoteAddr, time.Since(began).String(), time.Now().String())
	})
	route("lend", func(r *http.Request) { // Neither statement names the table of its race.
		tx := must(db.Begin(r.Context()))
		if must(tx.Exec(r.Context(), "SELECT FROM available")).RowsAffected() > 0 {
			must(tx.Exec(r.Context(), "INSERT INTO loans DEFAULT VALUES"))
		}
		must(0, tx.Commit(r.Context()))
	})
	route("reserve", func(*http.Request) { // Its race lies within one statement, which is a simple query.
		rows("INSERT INTO cards SELECT 7 WHERE NOT EXISTS (SELECT FROM cards)")
	})
	route("triple", func(*http.Request) { rows("UPDATE books SET copies = $1 * (SELECT max(copies) FROM books)", 3) })
	route("queue", func(r *http.Request) { // a correct route that takes a second if it has to wait
		tx, began := must(db.Begin(r.Context())), time.Now()
		must(tx.Exec(r.Context(), "SELECT FROM books FOR UPDATE"))
		time.Sleep(600 * time.Millisecond)
		must(tx.Exec(r.Context(), "INSERT INTO cards VALUES ($1)", int(time.Since(began).Seconds())))
		must(0, tx.Commit(r.Context()))
	})
	var members atomic.Int64
	route("join", func(*http.Request) { rows("INSERT INTO cards VALUES ($1)", members.Add(1)) })
	var closed atomic.Bool // stays set after its group, and then hides the race of "double"
	route("buy", func(*http.Request) { rows("UPDATE books SET copies = copies + 1") })
	route("close", func(*http.Request) { closed.Store(rows("SELECT FROM books") == rows("UPDATE books SET id = id")) })
	route("open", func(*http.Request) { closed.Store(false) })
	route("double", func(*http.Request) {
		if !closed.Load() {
			rows("UPDATE books SET copies = $1", 2*rows("SELECT generate_series(1, copies) FROM books"))
		}
	})
	go func() { // A periodic job that finds no work keeps no group from being complete.
		for range time.Tick(7 * time.Second) {
			rows("SELECT FROM books WHERE id < 0")
		}
	}()
	if len(os.Args) > 1 {
		go deliver(os.Args[1])
	}
	var buffer atomic.Value
	route("print", func(r *http.Request) { // No order of statements has its race, and no serial run shows its state.
		buffer.Store(r.URL.RawQuery)
		time.Sleep(5 * time.Millisecond)
		rows("INSERT INTO cards VALUES ($1)", buffer.Load())
	})
	log.Fatal(http.ListenAndServe("localhost:8080", nil))
}
