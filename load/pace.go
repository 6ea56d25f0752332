package load

import (
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core/stats"
)

// unknownPace is the duration to which a failed iteration is padded until some iteration has succeeded.
const unknownPace = time.Second

// pace keeps the users of a closed plan (a fixed number of users) from running faster when they fail. A function that
// returns early skips think times that only its code knows, so a failed iteration is padded to the mean duration of the
// successful iterations. It is safe for concurrent use.
type pace struct {
	mu        sync.Mutex
	successes float64
	total     float64 // the total time of the successful iterations in ns, which can overflow a time.Duration
}

// pauseAfter returns the pause that makes a failed iteration as long as the mean of the successful iterations so far.
func (p *pace) pauseAfter(outcome stats.Outcome, took time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if outcome == stats.OK {
		p.successes++
		p.total += float64(took)
		return 0
	}
	mean := unknownPace
	if p.successes > 0 {
		mean = time.Duration(p.total / p.successes)
	}
	return max(mean-took, 0)
}
