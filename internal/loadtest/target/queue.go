package target

import (
	"sync"
	"time"
)

// queue computes when a target responds that serves only a few requests at a time, while the others wait in FIFO order.
// It works with planned times only, so late timers do not change the capacity: exactly the number of places, divided by
// how long a request takes.
type queue struct {
	takes time.Duration // service time of each request

	mu   sync.Mutex
	free []time.Time // when each place becomes free; empty: no limit on concurrent requests
}

// enter returns when a request that arrives at now is answered.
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
