package rpc

import (
	"context"
	"sync/atomic"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/leaf"
)

// requestKey identifies a request of a peer.
type requestKey struct {
	sender core.Address
	id     uint64
}

// requests holds the incoming requests that tasks of this node are handling.
type requests struct {
	bound int

	mu      leaf.Mutex
	running int // includes notifications, which cannot be cancelled
	byKey   map[requestKey]*inbound
	idle    core.Signal // nil until the node drains; notified when the last request has ended
}

// inbound is one request that a task is handling.
type inbound struct {
	cancel    context.CancelFunc // set before the task starts
	cancelled atomic.Bool
}

func (rs *requests) start(bound int) {
	rs.bound, rs.byKey = bound, make(map[requestKey]*inbound)
}

// admission is the result of admit.
type admission uint8

const (
	admitted  admission = iota
	full                // too many requests are being handled
	duplicate           // the same request is being handled
	draining            // the node is stopping
)

// admit registers a request, or a notification, which has no key.
func (rs *requests) admit(key requestKey, in *inbound, keyed bool) admission {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if keyed && rs.byKey[key] != nil {
		return duplicate
	}
	if rs.idle != nil {
		return draining
	}
	if rs.running == rs.bound {
		return full
	}
	rs.running++
	if keyed {
		rs.byKey[key] = in
	}
	return admitted
}

// release removes what admit registered.
func (rs *requests) release(key requestKey, keyed bool) {
	rs.mu.Lock()
	rs.running--
	if keyed {
		delete(rs.byKey, key)
	}
	idle, running := rs.idle, rs.running
	rs.mu.Unlock()
	if idle != nil && running == 0 {
		idle.Notify()
	}
}

// drain admits no more requests, and returns how many are running. The last of them notifies idle.
func (rs *requests) drain(idle core.Signal) (running int) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.idle = idle
	return rs.running
}

// cancel ends the context of a request's handler, because the caller no longer waits. An unknown request has
// already got a response or been refused.
func (rs *requests) cancel(key requestKey) {
	rs.mu.Lock()
	in := rs.byKey[key]
	rs.mu.Unlock()
	if in != nil {
		in.cancelled.Store(true)
		in.cancel()
	}
}
