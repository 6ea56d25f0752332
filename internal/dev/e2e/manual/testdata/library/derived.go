package main

import (
	"cmp"
	"fmt"
	"net/http"
	"net/smtp"
	"sync/atomic"
	"time"
)

// These are the routes of derived.yaml. No two of its steps, as they stand, leave wrong data in a table.
func init() {
	route("edit", func(r *http.Request) {
		var name, town string
		must(0, db.QueryRow(r.Context(), "SELECT name, town FROM readers").Scan(&name, &town))
		rows("UPDATE readers SET name = $1, town = $2", cmp.Or(r.FormValue("name"), name), cmp.Or(r.FormValue("town"), town))
	})
	route("enrol", func(r *http.Request) {
		rows("INSERT INTO readers VALUES ($1, $2)", r.FormValue("name"), r.FormValue("town"))
		must(0, smtp.SendMail("post.test:25", nil, "desk@post.test", []string{"ann@post.test"}, []byte("\r\nwelcome")))
	})
	http.HandleFunc("POST /borrow", func(w http.ResponseWriter, r *http.Request) {
		if rows("SELECT FROM cards HAVING count(*) < $1", r.URL.RawQuery) == 0 {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		rows("INSERT INTO cards DEFAULT VALUES")
	})
	var cached atomic.Int64
	http.HandleFunc("GET /stock", func(w http.ResponseWriter, _ *http.Request) {
		if cached.Load() == 0 {
			time.Sleep(10 * time.Millisecond)
			cached.Store(rows("SELECT generate_series(1, copies) FROM books"))
		}
		fmt.Fprint(w, cached.Load())
	})
	route("restock", func(r *http.Request) {
		cached.Store(0)
		inTransaction("SELECT pg_sleep(0.1)", "UPDATE books SET copies = 5")(r)
	})
}
