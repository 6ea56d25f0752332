// A voter replies before its vote is on the disk. After a power cut it votes again in the same term.
package bug

import (
	"sync"
	"testing"
	"time"

	"example.com/hard/internal/node"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

func voter(fixed bool) {
	var mu sync.Mutex
	voted := node.Get("voted")
	node.Handle("vote", func(candidate string) any {
		mu.Lock()
		defer mu.Unlock()
		switch {
		case voted != "":
		case fixed:
			voted = candidate
			node.Put("voted", candidate)
		default:
			voted = candidate
			go node.Put("voted", candidate)
		}
		return voted == candidate
	})
	node.Serve("a", "b")
}

func candidate() {
	node.Handle("campaign", func(string) any { return node.Call("voter", "vote", node.Name()) })
	node.Serve("voter")
}

func run(t *testing.T, voter func()) {
	c := cluster.New(t)
	c.StartFunc("voter", voter)
	c.StartFunc("a", candidate)
	c.StartFunc("b", candidate)
	time.Sleep(100 * time.Millisecond)
	c.Disturb(cluster.PowerCuts, cluster.Partitions)
	node.Traffic(400*time.Millisecond, "a", "b")
	first := node.Call("a", "campaign", 1)
	node.Traffic(500*time.Millisecond, "a", "b")
	second := node.Call("b", "campaign", 1)
	c.Calm()
	if first == "true" && second == "true" {
		t.Fatal("a term has two leaders")
	}
}

func wrongVoter() { voter(false) }
func fixedVoter() { voter(true) }

func TestBug(t *testing.T)   { run(t, wrongVoter) }
func TestFixed(t *testing.T) { run(t, fixedVoter) }
