package main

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

// One server gets ten requests a second, for five minutes.
func TestOneServer(t *testing.T) {
	cluster.New(t).Start("a", ".")
	for range 3000 {
		time.Sleep(100 * time.Millisecond)
		answer, err := http.Get("http://a")
		if err != nil {
			t.Fatal(err)
		}
		io.Copy(io.Discard, answer.Body) // so that the connection is used again
		answer.Body.Close()
	}
}

func TestStarts(t *testing.T) {
	c := cluster.New(t)
	nodes, _ := strconv.Atoi(os.Getenv("NODES"))
	for i := range nodes {
		c.Run(fmt.Sprint("n", i), ".", "-version")
	}
}
