// Command starts answers requests. With an argument, it ends at once.
package main

import (
	"fmt"
	"log"
	"net/http"
	"os"
)

func main() {
	if len(os.Args) > 1 {
		return
	}
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "alive") })
	log.Fatal(http.ListenAndServe(":80", nil))
}
