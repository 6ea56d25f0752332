package main

import (
	"fmt"
	"net/http"
	"net/smtp"
	"os"
	"sync/atomic"
	"syscall"
)

// These are the routes of ends.yaml and notes.yaml.
func init() {
	// A request that meets another one ends in a way of its own.
	var meetings atomic.Int64
	for name, end := range map[string]func(http.ResponseWriter){
		"exit":   func(http.ResponseWriter) { os.Exit(0) },
		"signal": func(http.ResponseWriter) { syscall.Kill(os.Getpid(), syscall.SIGKILL); select {} },
		"panic":  func(http.ResponseWriter) { go panic("met"); select {} },
		"hang":   func(http.ResponseWriter) { select {} },
		"error":  func(w http.ResponseWriter) { w.WriteHeader(http.StatusInternalServerError) },
		"limit":  func(w http.ResponseWriter) { w.WriteHeader(http.StatusTooManyRequests) },
		"refuse": func(w http.ResponseWriter) { w.WriteHeader(http.StatusConflict) },
		"age": func(http.ResponseWriter) { // Only the first meeting of a process is right.
			rows("UPDATE books SET copies = copies + $1", meetings.Add(1))
		},
	} {
		var busy atomic.Bool
		http.HandleFunc("POST /end/"+name, func(w http.ResponseWriter, _ *http.Request) {
			if busy.Swap(true) {
				end(w)
				return
			}
			defer busy.Store(false)
			rows("UPDATE books SET copies = copies + 1")
		})
	}
	route("bill", func(*http.Request) { // The client logs in only after it has verified a certificate.
		if rows("SELECT FROM books WHERE NOT reminded") > 0 {
			rows("UPDATE books SET reminded = true")
			login := smtp.PlainAuth("", "desk", "secret", "post.test")
			smtp.SendMail("post.test:587", login, "desk@post.test", []string{"ann@post.test"}, []byte("\r\nbill"))
		}
	})
	route("note", func(*http.Request) { rows("INSERT INTO audit VALUES ('the combination')") })
	http.HandleFunc("/note", func(w http.ResponseWriter, r *http.Request) { // GET and DELETE
		var text string
		if db.QueryRow(r.Context(), "SELECT line FROM audit").Scan(&text) != nil {
			w.WriteHeader(http.StatusNotFound)
		}
		rows("DELETE FROM audit")
		fmt.Fprint(w, text)
	})
}
