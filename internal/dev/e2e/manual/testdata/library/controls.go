package main

import (
	"net"
	"net/http"
	"os"
	"sync"
	"time"
)

// inTransaction runs statements in one transaction.
func inTransaction(statements ...string) func(*http.Request) {
	return func(r *http.Request) {
		tx := must(db.Begin(r.Context()))
		for _, sql := range statements {
			must(tx.Exec(r.Context(), sql))
		}
		must(0, tx.Commit(r.Context()))
	}
}

// These are the routes of controls.yaml.
func init() {
	route("feature", func(r *http.Request) { // Two of these plain updates leave two featured shelves.
		rows("UPDATE shelves SET featured = (id = $1) WHERE featured OR id = $1", r.URL.RawQuery)
	})
	route("fine", func(r *http.Request) { // The later entry may have the earlier time, which is the time of its BEGIN.
		rows("SELECT FROM cards")
		inTransaction("SELECT FROM books FOR UPDATE",
			"INSERT INTO fines SELECT coalesce((SELECT total FROM fines ORDER BY at DESC LIMIT 1), 0) + 10",
			"UPDATE books SET copies = (SELECT total FROM fines ORDER BY at DESC LIMIT 1)")(r)
	})
	const next = "(SELECT id FROM shelves WHERE NOT dusted ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED)"
	route("label", inTransaction("UPDATE shelves SET featured = false WHERE id = 1"))
	route("dust", inTransaction("UPDATE shelves SET dusted = true WHERE id = "+next))
	route("sweep", inTransaction("UPDATE shelves SET dusted = true WHERE id = "+next, // SKIP LOCKED does not explain this race.
		"INSERT INTO cards SELECT count(*) FROM cards"))
	http.HandleFunc("POST /quota", func(w http.ResponseWriter, _ *http.Request) { // a correct route
		if rows("UPDATE books SET copies = copies - 1 WHERE copies > 0") == 0 {
			w.WriteHeader(http.StatusTooManyRequests)
		}
	})
	http.HandleFunc("POST /guess", func(w http.ResponseWriter, _ *http.Request) { // Its counter loses a wrong guess.
		rows("UPDATE books SET copies = $1", 1+rows("SELECT generate_series(1, copies) FROM books"))
		w.WriteHeader(http.StatusUnauthorized)
	})
	lines := make(chan string, 100)
	startLog := sync.OnceFunc(func() {
		go func() {
			for line := range lines {
				time.Sleep(500 * time.Millisecond)
				rows("INSERT INTO audit VALUES ($1)", line)
			}
		}()
	})
	route("audited", func(*http.Request) { // a correct route that works without its cache
		if cache, err := net.Dial("tcp", "localhost:6379"); err == nil {
			cache.Close()
		}
		rows("UPDATE books SET copies = copies + 1")
		startLog()
		lines <- "bought"
	})
	route("invite", func(*http.Request) { // Each attempt sends the letter.
		must(http.Post("http://post.test/letters", "", nil)).Body.Close()
		rows("UPDATE books SET reminded = true")
	})
	route("notify", func(*http.Request) { // Only a crash makes it send the letter again.
		if rows("SELECT FROM books WHERE NOT reminded") > 0 {
			must(http.Post("http://post.test/letters", "", nil)).Body.Close()
			rows("UPDATE books SET reminded = true")
		}
	})
	route("order", func(*http.Request) { rows("INSERT INTO orders (host) VALUES ($1)", must(os.Hostname())) })
	route("crash", func(*http.Request) { panic("the shelf has collapsed") })
}

// deliver is a worker that all instances run at the same moments.
func deliver(find string) {
	for {
		time.Sleep(time.Until(time.Now().Truncate(10 * time.Second).Add(10 * time.Second)))
		if n := rows(find); n > 0 {
			rows("UPDATE books SET copies = copies + $1", n)
			rows("UPDATE orders SET delivered = true")
		}
	}
}
