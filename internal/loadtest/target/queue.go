package target

import (
	"sync"
	"time"
)

// queue computes the response times of a target that serves only a few requests at a time, while further requests wait
// in FIFO order. It works with planned times only, so late timers do not change the capacity, which is exactly the
// number of slots divided by the service time.
type queue struct {
	serviceTime time.Duration // service time of each request

	mu         sync.Mutex
	slotFreeAt []time.Time // when each slot becomes free; empty: no limit on concurrent requests
}

// enter returns when the response is due for a request that arrives at now.
func (q *queue) enter(now time.Time) time.Time {
	if len(q.slotFreeAt) == 0 {
		return now.Add(q.serviceTime)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	first := 0
	for i, free := range q.slotFreeAt {
		if free.Before(q.slotFreeAt[first]) {
			first = i
		}
	}
	begin := now
	if q.slotFreeAt[first].After(now) {
		begin = q.slotFreeAt[first]
	}
	q.slotFreeAt[first] = begin.Add(q.serviceTime)
	return q.slotFreeAt[first]
}
