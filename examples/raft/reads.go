package main

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// lease is how long a leader assumes, without asking, that it still leads. This is a bug: an election can be faster.
const lease = 5 * time.Second

// confirmation returns the leadership check that a server makes before it serves a read from its replicated list. Only
// the mode "barrier" is correct. With the other modes, a leader that is cut off serves stale reads.
func confirmation(server *raft.Raft, reads string) (func() error, error) {
	// A majority has confirmed this leader after the barrier, and the list has all earlier entries.
	barrier := func() error { return server.Barrier(timeout).Error() }
	switch reads {
	case "barrier":
		return barrier, nil
	case "lease":
		return byLease(barrier), nil
	case "flag":
		return byFlag(server, barrier), nil
	}
	return nil, fmt.Errorf("-reads is %q: use barrier, lease or flag", reads)
}

// byLease skips the barrier for the duration of a lease after a barrier has succeeded.
func byLease(barrier func() error) func() error {
	var confirmed atomic.Pointer[time.Time]
	return func() error {
		if at := confirmed.Load(); at != nil && time.Since(*at) < lease {
			return nil
		}
		began := time.Now()
		err := barrier()
		if err == nil {
			confirmed.Store(&began)
		}
		return err
	}
}

// byFlag skips the barrier once a barrier has succeeded, until the server hears of another leader.
func byFlag(server *raft.Raft, barrier func() error) func() error {
	var leads atomic.Bool
	return func() error {
		if leader, _ := server.LeaderWithID(); leader != "" && server.State() != raft.Leader {
			leads.Store(false)
		}
		if leads.Load() {
			return nil
		}
		err := barrier()
		leads.Store(err == nil)
		return err
	}
}
