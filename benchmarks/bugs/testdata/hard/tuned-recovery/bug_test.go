// A shop that restarts with an unfinished order takes it off its list before it sends it again. One crash during the
// order and another one during that recovery lose it. Two faults.
package bug

import (
	"testing"
	"time"

	"example.com/hard/internal/node"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

func depot() {
	node.Handle("reserve", func(string) any { return "ok" })
	node.Handle("ship", func(string) any { node.Put("shipped", true); return "ok" })
	node.Handle("shipped", func(string) any { return node.Get("shipped") })
	node.Serve("shop")
}

func deliver() {
	for node.Call("depot", "reserve", 1) != "ok" || node.Call("depot", "ship", 1) != "ok" {
		time.Sleep(100 * time.Millisecond)
	}
	node.Put("open", "")
}

func shop(fixed bool) {
	if node.Get("open") != "" {
		if !fixed {
			node.Put("open", "")
		}
		go deliver()
	}
	node.Handle("order", func(string) any {
		node.Put("open", true)
		time.AfterFunc(5*time.Millisecond, deliver)
		return "ok"
	})
	node.Serve("depot")
}

func wrongShop() { shop(false) }
func fixedShop() { shop(true) }

func run(t *testing.T, shop func()) {
	c := cluster.New(t)
	c.StartFunc("depot", depot)
	c.StartFunc("shop", shop)
	time.Sleep(100 * time.Millisecond)
	c.Disturb(cluster.Crashes, cluster.Partitions)
	node.Traffic(400*time.Millisecond, "shop", "depot")
	ordered := node.Call("shop", "order", 1) == "ok"
	node.Traffic(900*time.Millisecond, "shop", "depot")
	c.Calm()
	time.Sleep(1500 * time.Millisecond)
	if ordered && node.Call("depot", "shipped", "") != "true" {
		t.Fatal("an order was accepted, and never shipped")
	}
}

func TestBug(t *testing.T)   { run(t, wrongShop) }
func TestFixed(t *testing.T) { run(t, fixedShop) }
