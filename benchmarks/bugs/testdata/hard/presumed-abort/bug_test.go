// The coordinator of a two-phase commit logs its decision after it has told the first participant. If it crashes between
// the two, it aborts the transaction at the second.
package bug

import (
	"sync"
	"testing"
	"time"

	"example.com/hard/internal/node"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

func participant() {
	var mu sync.Mutex
	node.Handle("prepare", func(string) any { return "yes" })
	node.Handle("decide", func(decision string) any {
		mu.Lock()
		defer mu.Unlock()
		if node.Get("decision") == "" {
			node.Put("decision", decision)
		}
		return "ok"
	})
	node.Handle("decision", func(string) any { return node.Get("decision") })
	node.Serve("coordinator")
}

func coordinator(fixed bool) {
	var mu sync.Mutex
	node.Handle("transfer", func(string) any {
		mu.Lock()
		defer mu.Unlock()
		if node.Get("state") != "" {
			return "again"
		}
		node.Put("state", "abort") // presumed
		if node.Call("a", "prepare", 1) != "yes" || node.Call("b", "prepare", 1) != "yes" {
			return "aborted"
		}
		if fixed {
			node.Put("state", "commit")
		}
		node.Call("a", "decide", "commit")
		node.Put("state", "commit")
		return "committed"
	})
	node.Every(100*time.Millisecond, func() {
		mu.Lock()
		defer mu.Unlock()
		state := node.Get("state")
		if state != "" && state != "done" &&
			node.Call("a", "decide", state) == "ok" && node.Call("b", "decide", state) == "ok" {
			node.Put("state", "done")
		}
	})
	node.Serve("a", "b")
}

func run(t *testing.T, coordinator func()) {
	c := cluster.New(t)
	c.StartFunc("a", participant)
	c.StartFunc("b", participant)
	c.StartFunc("coordinator", coordinator)
	time.Sleep(100 * time.Millisecond)
	c.Disturb(cluster.Crashes, cluster.Cuts, cluster.Partitions)
	node.Traffic(400*time.Millisecond, "coordinator", "a", "b")
	node.Call("coordinator", "transfer", 1)
	node.Traffic(500*time.Millisecond, "coordinator", "a", "b")
	c.Calm()
	time.Sleep(700 * time.Millisecond)
	if node.Call("a", "decision", "") == "commit" && node.Call("b", "decision", "") == "abort" {
		t.Fatal("one participant has committed, and the other has aborted")
	}
}

func wrongCoordinator() { coordinator(false) }
func fixedCoordinator() { coordinator(true) }

func TestBug(t *testing.T)   { run(t, wrongCoordinator) }
func TestFixed(t *testing.T) { run(t, fixedCoordinator) }
