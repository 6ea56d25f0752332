package orders

import (
	"sync"
	"sync/atomic"
	"testing"
)

func TestOrders(t *testing.T) {
	var money, views atomic.Int64
	order := func() {
		money.Store(money.Load() + 1)
		views.Store(views.Load() + 1)
	}
	var wg sync.WaitGroup
	wg.Go(order)
	wg.Go(order)
	wg.Wait()
	if money.Load() != 2 {
		t.Fatal("it loses money")
	}
	if views.Load() != 2 {
		t.Fatal("it loses views")
	}
}
