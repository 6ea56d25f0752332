// Command wiki is a small web service on SQLite. It has the race that such services have most often, which
// docs/testing/races.md finds and fixes.
package main

import (
	"database/sql"
	"errors"
	"fmt"
	"log"
	"net/http"

	_ "modernc.org/sqlite"
)

const schema = `
CREATE TABLE IF NOT EXISTS pages (id INTEGER PRIMARY KEY, name TEXT UNIQUE, text TEXT, likes INTEGER DEFAULT 0);
CREATE TABLE IF NOT EXISTS history (page INTEGER, text TEXT, replaced DEFAULT CURRENT_TIMESTAMP)`

type wiki struct{ db *sql.DB }

func (w wiki) create(name, text string) error {
	_, err := w.db.Exec("INSERT INTO pages (name, text) VALUES (?, ?) ON CONFLICT DO NOTHING", name, text)
	return err
}

func (w wiki) like(name, _ string) error {
	_, err := w.db.Exec("UPDATE pages SET likes = likes + 1 WHERE name = ?", name)
	return err
}

// edit replaces the text of a page, and keeps the old one.
func (w wiki) edit(name, text string) error {
	tx, err := w.db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	var id int
	var old string
	if err := tx.QueryRow("SELECT id, text FROM pages WHERE name = ?", name).Scan(&id, &old); err != nil {
		return err
	}
	if _, err := tx.Exec("INSERT INTO history (page, text) VALUES (?, ?)", id, old); err != nil {
		return err
	}
	if _, err := tx.Exec("UPDATE pages SET text = ? WHERE id = ?", text, id); err != nil {
		return err
	}
	return tx.Commit()
}

func handle(pattern string, action func(name, text string) error) {
	http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		switch err := action(r.PathValue("name"), r.FormValue("text")); {
		case errors.Is(err, sql.ErrNoRows):
			http.NotFound(w, r)
		case err != nil:
			http.Error(w, err.Error(), http.StatusInternalServerError)
		default:
			fmt.Fprintln(w, "ok")
		}
	})
}

func main() {
	options := "_pragma=journal_mode(wal)&_pragma=busy_timeout(5000)"
	db, err := sql.Open("sqlite", "file:wiki.db?"+options)
	if err == nil {
		_, err = db.Exec(schema)
	}
	if err != nil {
		log.Fatal(err)
	}
	w := wiki{db}
	handle("POST /pages/{name}", w.create)
	handle("PUT /pages/{name}", w.edit)
	handle("POST /pages/{name}/likes", w.like)
	log.Fatal(http.ListenAndServe("localhost:8080", nil))
}
