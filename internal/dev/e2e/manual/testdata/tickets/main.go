// Command tickets is a service with sessions and known races. It runs in a copy of examples/shop.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"net/http"
	"os"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

func main() {
	ctx := context.Background()
	db, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	schema, err := os.ReadFile("testdata/schema.sql")
	if err == nil {
		_, err = db.Exec(ctx, string(schema))
	}
	if err != nil {
		log.Fatal(err)
	}
	number := func(sql string, args ...any) (n int) {
		if err := db.QueryRow(ctx, sql, args...).Scan(&n); err != nil {
			panic(err)
		}
		return n
	}
	http.HandleFunc("POST /login", func(w http.ResponseWriter, _ *http.Request) {
		session := rand.Text()
		number("INSERT INTO sessions VALUES ($1) RETURNING 1", session)
		http.SetCookie(w, &http.Cookie{Name: "session", Value: session})
	})
	handle := func(pattern string, respond func(id string) int) {
		http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			session, err := r.Cookie("session")
			if err != nil || number("SELECT count(*) FROM sessions WHERE token = $1", session.Value) == 0 {
				w.WriteHeader(http.StatusUnauthorized)
				return
			}
			fmt.Fprintf(w, `{"n": %d}`, respond(r.PathValue("id")))
		})
	}
	const work = 2 * time.Second // Concurrent requests overlap in every run.
	handle("POST /events", func(string) int { return number("INSERT INTO events DEFAULT VALUES RETURNING id") })
	handle("POST /events/{id}/sell", func(id string) int {
		sold := number("SELECT sold FROM events WHERE id = $1", id)
		time.Sleep(work)
		return number("UPDATE events SET sold = $2 WHERE id = $1 RETURNING 0", id, sold+1)
	})
	handle("POST /events/{id}/close", func(id string) int { // Only its response has a race.
		wasOpen := number("SELECT open::int FROM events WHERE id = $1", id)
		mail, err := http.Get("http://mail.test/")
		if err != nil {
			panic(err)
		}
		mail.Body.Close()
		time.Sleep(work)
		number("UPDATE events SET open = false WHERE id = $1 RETURNING 0", id)
		return wasOpen
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}
