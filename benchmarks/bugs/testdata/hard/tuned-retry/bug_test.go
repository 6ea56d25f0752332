// A ledger remembers the id of a transfer in memory once it has seen it twice, and then trusts only that memory. The
// sender has to lose a response, and the ledger to restart during the retry. Two faults, on two nodes.
package bug

import (
	"sync"
	"testing"
	"time"

	"example.com/hard/internal/node"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

func ledger(fixed bool) {
	var mu sync.Mutex
	repeated := false
	node.Handle("transfer", func(string) any {
		mu.Lock()
		defer mu.Unlock()
		switch state := node.Get("state"); {
		case repeated, state == "twice":
		case state == "":
			node.Put("state", "booked")
		case state == "booked" && !fixed:
			repeated = true
			node.Put("state", "archived")
		case state == "archived":
			node.Put("state", "twice")
		}
		return "ok"
	})
	node.Handle("state", func(string) any { return node.Get("state") })
	node.Serve("sender")
}

func sender() {
	node.Handle("pay", func(string) any { node.Put("due", true); return "ok" })
	node.Every(50*time.Millisecond, func() {
		if node.Get("due") != "" && node.Call("ledger", "transfer", 1) == "ok" {
			node.Put("due", "")
		}
	})
	node.Serve("ledger")
}

func wrongLedger() { ledger(false) }
func fixedLedger() { ledger(true) }

func run(t *testing.T, ledger func()) {
	c := cluster.New(t)
	c.StartFunc("ledger", ledger)
	c.StartFunc("sender", sender)
	time.Sleep(100 * time.Millisecond)
	c.Disturb(cluster.Crashes)
	node.Traffic(400*time.Millisecond, "sender", "ledger")
	node.Call("sender", "pay", 1)
	node.Traffic(900*time.Millisecond, "sender", "ledger")
	c.Calm()
	time.Sleep(600 * time.Millisecond)
	if node.Call("ledger", "state", "") == "twice" {
		t.Fatal("a transfer was booked twice")
	}
}

func TestBug(t *testing.T)   { run(t, wrongLedger) }
func TestFixed(t *testing.T) { run(t, fixedLedger) }
