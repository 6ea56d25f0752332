// Replica appends lines to its journal, and copies them to its peers.
package main

import (
	"fmt"
	"log"
	"net/http"
	"os"
	"time"

	"example.com/guided/journal"
)

func main() {
	j, err := journal.Open("journal")
	if err != nil {
		log.Fatal(err)
	}
	client := &http.Client{Timeout: 100 * time.Millisecond}
	http.HandleFunc("/append/{line}", func(w http.ResponseWriter, r *http.Request) {
		if err := j.Append(r.PathValue("line")); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		for _, peer := range os.Args[1:] {
			if response, err := client.Get("http://" + peer + r.URL.Path); err == nil {
				response.Body.Close()
			}
		}
	})
	http.HandleFunc("/lines", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, j.Len()) })
	log.Fatal(http.ListenAndServe(":80", nil))
}
