package workloads

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// TestAll passes each workload on a list of its own, and then fails for some seeds.
func TestAll(t *testing.T) {
	c := cluster.New(t)
	servers := []*cluster.Node{c.StartFunc("a", func() { time.Sleep(time.Hour) })}
	faults := []cluster.Fault{cluster.PowerCuts, cluster.FullDisks}
	var list []int
	add := func(_ context.Context, _ string, n int) error { list = append(list, n); return nil }
	c.CheckSet(cluster.Set{
		Servers: servers, Faults: faults, For: time.Second, Add: add,
		Read: func(context.Context, string) ([]int, error) { return list, nil },
	})
	c.CheckRegister(cluster.Register{
		Servers: servers, Faults: faults, For: time.Second, Write: add,
		Read: func(context.Context, string) (int, error) { return list[len(list)-1], nil },
	})
	list = nil
	c.CheckCounter(cluster.Counter{
		Servers: servers, Faults: faults, For: time.Second,
		Increment: func(ctx context.Context, server string) error { return add(ctx, server, 1) },
		Read:      func(context.Context, string) (int, error) { return len(list), nil },
	})
	list = nil
	c.CheckQueue(cluster.Queue{
		Servers: servers, Faults: faults, For: time.Second, Enqueue: add,
		Dequeue: func(context.Context, string) (head int, ok bool, _ error) {
			if len(list) > 0 {
				head, ok, list = list[0], true, list[1:]
			}
			return head, ok, nil
		},
	})
	if rand.N(4) == 0 {
		t.Fatal("an unlucky seed")
	}
}
