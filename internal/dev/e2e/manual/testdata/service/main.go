// Command shop is the service of docs/start/getting-started.md. It sells its only item to each request.
package main

import (
	"fmt"
	"log"
	"net/http"
	"sync/atomic"
)

var sold atomic.Int64

func order() int { return remaining(1, int(sold.Add(1))) }

func main() {
	http.HandleFunc("/orders", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, order()) })
	log.Fatal(http.ListenAndServe(":8080", nil))
}
