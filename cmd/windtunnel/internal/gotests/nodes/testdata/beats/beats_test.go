// Package beats has a cluster whose first node asks the others every 100 ms whether they live, as the leader of a
// consensus protocol does. The test is its client.
package beats

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

const period = 100 * time.Millisecond

// beat answers, and asks the nodes that its arguments name.
func beat() {
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "alive") })
	for _, other := range os.Args[1:] {
		go func() {
			for range time.Tick(period) {
				get(other)
			}
		}()
	}
	http.ListenAndServe(":80", nil)
}

func get(node string) {
	if answer, err := http.Get("http://" + node); err == nil {
		io.Copy(io.Discard, answer.Body) // so that the connection is used again
		answer.Body.Close()
	}
}

func TestBeats(t *testing.T) {
	c := cluster.New(t)
	nodes, _ := strconv.Atoi(os.Getenv("NODES"))
	seconds, _ := strconv.Atoi(os.Getenv("SECONDS"))
	var others []string
	for i := 1; i < nodes; i++ {
		others = append(others, fmt.Sprint("n", i))
		c.StartFunc(others[i-1], beat)
	}
	if nodes > 0 {
		c.StartFunc("n0", beat, others...)
	}
	for range seconds * int(time.Second/period) {
		get("n0")
		time.Sleep(period)
	}
}
