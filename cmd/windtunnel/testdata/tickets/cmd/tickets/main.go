// Command tickets gives out numbers. It forgets some when the power fails, unless it has the flag -sync.
package main

import (
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"strconv"

	antithesis "github.com/antithesishq/antithesis-sdk-go/assert"

	"github.com/windtunnel/windtunnel/sim/assert"
)

func main() {
	sync := flag.Bool("sync", false, "")
	sdk := flag.Bool("sdk", false, "")
	flag.Parse()
	file, err := os.OpenFile("tickets", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("/{latest}", func(w http.ResponseWriter, r *http.Request) {
		latest, _ := strconv.ParseInt(r.PathValue("latest"), 10, 64)
		info, err := file.Stat()
		if err != nil {
			log.Fatal(err)
		}
		given := info.Size()
		assert.Sometimes(given > 1000, "tickets are sold out")
		if *sdk {
			antithesis.AlwaysLessThanOrEqualTo(latest, given, "no ticket is unknown", map[string]any{"file": "tickets"})
		} else {
			assert.Always(latest <= given, "no ticket is forgotten")
		}
		if _, err = file.WriteString("x"); err == nil && *sync {
			err = file.Sync()
		}
		if err != nil {
			assert.Reachable("the disk fails")
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		fmt.Fprint(w, given+1)
	})
	http.HandleFunc("/refund", func(http.ResponseWriter, *http.Request) {
		antithesis.Reachable("a ticket is refunded", nil)
		assert.Unreachable("a refund is made")
	})
	log.Fatal(http.ListenAndServe(":80", nil))
}
