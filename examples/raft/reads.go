package main

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// lease is how long a leader assumes, without asking, that it still leads. This is a bug: an election can be faster.
const lease = 5 * time.Second

// confirmation returns what a server calls before it serves a read from its list. Only "barrier" is correct. With the
// others, a leader that is cut off serves stale reads.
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

// byLease skips the barrier for some time after one has succeeded.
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

// byFlag skips the barrier after one has succeeded, until the server hears of another leader.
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
