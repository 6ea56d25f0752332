package arrivals

import (
	"sync"
	"sync/atomic"
)

// pool is the set of goroutines that work on arrivals. It has a goroutine for each arrival in flight, so no arrival
// waits, and grows only to the peak number in flight. Only one goroutine calls give.
type pool struct {
	bound    int          // the maximum number of arrivals in flight
	queue    chan Arrival // the capacity is the bound, so that give never waits
	inFlight atomic.Int64 // arrivals passed to give, for which do has not returned yet
	started  int64        // the number of goroutines
	all      sync.WaitGroup
	do       func(Arrival)
}

// newPool returns a pool without goroutines. They are started on demand.
func newPool(bound int, do func(Arrival)) *pool {
	return &pool{bound: bound, queue: make(chan Arrival, bound), do: do}
}

// free returns how many more arrivals may be given now.
func (p *pool) free() int { return p.bound - int(p.inFlight.Load()) }

// give passes one arrival to a goroutine. The caller must have checked that free returns more than 0.
func (p *pool) give(a Arrival) {
	if p.inFlight.Add(1) > p.started {
		p.started++
		p.all.Go(p.work)
	}
	p.queue <- a
}

func (p *pool) work() {
	for a := range p.queue {
		p.do(a)
		p.inFlight.Add(-1)
	}
}

// close ends the queue: give must not be called any more. The returned channel is closed once all arrivals are done and
// every goroutine has ended.
func (p *pool) close() <-chan struct{} {
	close(p.queue)
	recorded := make(chan struct{})
	go func() {
		p.all.Wait()
		close(recorded)
	}()
	return recorded
}
