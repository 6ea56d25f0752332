// A primary acknowledges a write that its replica has missed, and remembers that only in memory. If it restarts before
// the replica is back, that never catches up. Two faults that overlap.
package bug

import (
	"sync"
	"testing"
	"time"

	"example.com/hard/internal/node"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

func replica() {
	var mu sync.Mutex
	node.Handle("replicate", func(value string) any {
		mu.Lock()
		defer mu.Unlock()
		node.Put("value", value)
		return "ok"
	})
	node.Handle("get", func(string) any { return node.Get("value") })
	node.Serve("primary")
}

func primary(fixed bool) {
	var mu sync.Mutex
	behind := node.Get("behind") == "true"
	replicate := func() {
		behind = node.Call("replica", "replicate", node.Get("value")) != "ok"
		if fixed {
			node.Put("behind", behind)
		}
	}
	node.Handle("set", func(value string) any {
		mu.Lock()
		defer mu.Unlock()
		node.Put("value", value)
		replicate()
		return "ok"
	})
	node.Every(150*time.Millisecond, func() {
		mu.Lock()
		defer mu.Unlock()
		if behind {
			replicate()
		}
	})
	node.Serve("replica")
}

func run(t *testing.T, primary func()) {
	c := cluster.New(t)
	c.StartFunc("replica", replica)
	c.StartFunc("primary", primary)
	time.Sleep(100 * time.Millisecond)
	c.Disturb(cluster.Crashes, cluster.Partitions)
	node.Traffic(400*time.Millisecond, "primary", "replica")
	confirmed := node.Call("primary", "set", 7) == "ok"
	node.Traffic(800*time.Millisecond, "primary", "replica")
	c.Calm()
	time.Sleep(1500 * time.Millisecond)
	if confirmed && node.Call("replica", "get", "") == "" {
		t.Fatal("the replica never gets a confirmed write")
	}
}

func wrongPrimary() { primary(false) }
func fixedPrimary() { primary(true) }

func TestBug(t *testing.T)   { run(t, wrongPrimary) }
func TestFixed(t *testing.T) { run(t, fixedPrimary) }
