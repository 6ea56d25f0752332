package cluster_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// t stands for the parameter of a test function. These Examples are only compiled: they need `windtunnel test`.
var t *testing.T

// This is the body of a test function with the parameter t. `windtunnel test` runs it, with ./cmd/store as it is
// deployed. The folder examples/raft has complete tests.
func Example() {
	c := cluster.New(t)
	a := c.Start("a", "./cmd/store", "-peers=b:7000")
	c.Start("b", "./cmd/store", "-peers=a:7000")
	time.Sleep(time.Minute) // takes no real time
	a.PowerOff()
	response, err := http.Get("http://b:8080/health")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Fatalf("b needs a: %s", response.Status)
	}
}

// This is the whole body of a test function with the parameter t. The program has two commands, write and read;
// examples/logstore has a complete one.
func ExampleStore() {
	cluster.Store(t, "./cmd/journal", "-folder=/var/lib/journal")
}
