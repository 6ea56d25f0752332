package target

import (
	"sync"
	"time"
)

// queue computes the response times of a target that serves only a few requests at a time, while further requests wait
// in FIFO order. It works with planned times only, so late timers do not change the capacity, which is exactly the
// number of slots divided by the service time.
type queue struct {
	takes time.Duration // service time of each request

	mu   sync.Mutex
	free []time.Time // when each slot becomes free; empty: no limit on concurrent requests
}

// enter returns when the response is due for a request that arrives at now.
func (q *queue) enter(now time.Time) time.Time {
	if len(q.free) == 0 {
		return now.Add(q.takes)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	first := 0
	for i, free := range q.free {
		if free.Before(q.free[first]) {
			first = i
		}
	}
	begin := now
	if q.free[first].After(now) {
		begin = q.free[first]
	}
	q.free[first] = begin.Add(q.takes)
	return q.free[first]
}
