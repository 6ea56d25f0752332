// A worker is paused while it holds a lease, and writes when that has expired and another worker has written. The store
// does not compare fencing tokens.
package bug

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"example.com/hard/internal/node"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

func store(fixed bool) {
	var mu sync.Mutex
	var until time.Time
	token, value, written := 0, 0, map[int]bool{}
	handle := func(operation string, do func(argument string) any) {
		node.Handle(operation, func(argument string) any {
			mu.Lock()
			defer mu.Unlock()
			return do(argument)
		})
	}
	handle("lease", func(string) any {
		if time.Now().Before(until) {
			return "taken"
		}
		token, until = token+1, time.Now().Add(300*time.Millisecond)
		return fmt.Sprint(token, value)
	})
	handle("write", func(argument string) any {
		var holder, next int
		fmt.Sscanf(argument, "%d,%d", &holder, &next)
		if !written[holder] && (holder == token || !fixed) {
			value, written[holder] = next, true
		}
		return "ok"
	})
	handle("lost", func(string) any { return value < len(written) })
	node.Serve()
}

func worker() {
	node.Handle("increment", func(string) any {
		go func() {
			var token, value int
			if _, err := fmt.Sscan(node.Call("store", "lease", ""), &token, &value); err == nil {
				time.Sleep(2 * time.Millisecond) // it computes
				node.Call("store", "write", fmt.Sprintf("%d,%d", token, value+1))
			}
		}()
		return "ok"
	})
	node.Serve("store")
}

func run(t *testing.T, store func()) {
	c := cluster.New(t)
	c.StartFunc("store", store)
	workers := []*cluster.Node{c.StartFunc("a", worker), c.StartFunc("b", worker)}
	time.Sleep(100 * time.Millisecond)
	c.DisturbNodes(workers, cluster.Pauses, cluster.Crashes)
	for _, name := range []string{"a", "b"} {
		node.Traffic(500*time.Millisecond, "a", "b")
		node.Call(name, "increment", "")
	}
	node.Traffic(300*time.Millisecond, "a", "b")
	c.Calm()
	time.Sleep(300 * time.Millisecond)
	if node.Call("store", "lost", "") == "true" {
		t.Fatal("an increment is lost")
	}
}

func wrongStore() { store(false) }
func fixedStore() { store(true) }

func TestBug(t *testing.T)   { run(t, wrongStore) }
func TestFixed(t *testing.T) { run(t, fixedStore) }
