package tasks

import (
	"context"
	"testing"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/blocking"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// serve changes an order after it has handed the order to another task.
func serve(env core.Env) {
	lock, orders := blocking.NewRWLock(env), blocking.NewQueue[*int](env, 1)
	totals := core.NewMailbox[int](env.NewSignal(), 1)
	tasks := core.NewGroup(env, env.Context())
	tasks.Go("sell", func(ctx context.Context) error {
		price := 10
		_ = lock.Lock(ctx)
		lock.Unlock()
		_ = orders.Put(ctx, &price)
		price++
		return nil
	})
	tasks.Go("bill", func(ctx context.Context) error {
		_ = lock.RLock(ctx)
		lock.RUnlock()
		price, _ := orders.Take(ctx)
		totals.Put(*price)
		return nil
	})
	_, _ = totals.Take(env.Context())
	_ = tasks.Wait()
}

func TestOrders(t *testing.T) {
	simtest.Check(t, func(r *check.Run) {
		world := r.World(sim.Config{DataRaces: true})
		world.AddNode("shop", serve)
		world.Run()
	})
}

// The first race of each run is under a read lock, where the release has missed it.
func TestCounters(t *testing.T) {
	simtest.Check(t, func(r *check.Run) {
		world := r.World(sim.Config{DataRaces: true})
		world.AddNode("shop", func(env core.Env) {
			lock, hits, total := blocking.NewRWLock(env), 0, 0
			count := func() {
				_ = lock.RLock(env.Context())
				hits++
				lock.RUnlock()
			}
			for _, name := range []string{"ann", "bob"} {
				env.Go(name, func() {
					count()
					total++
				})
			}
		})
		world.Run()
	})
}
