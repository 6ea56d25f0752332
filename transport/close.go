package transport

import "github.com/windtunnel/windtunnel/core"

// Close stops listening. Every connection still writes what is queued, for at most the linger time. Close does
// not wait for that; Node.Stop does.
func (e *endpoint) Close() error {
	conns, first := e.stopListening()
	if !first {
		return core.ErrClosed
	}
	for _, c := range conns {
		c.drain()
	}
	return nil
}

// abort closes at once and resets every connection.
func (e *endpoint) abort() {
	e.stopListening()
	for _, c := range e.connections() {
		c.reset()
	}
}

// stopListening closes the listener and the inbox. first is false if the endpoint was closed before.
func (e *endpoint) stopListening() (conns []*conn, first bool) {
	e.mu.Lock()
	first = !e.closed
	e.closed = true
	e.mu.Unlock()
	if first {
		e.stop()
		_ = e.listener.Close()
		e.node.count.unreadAtClose.Add(uint64(e.inbox.close()))
		e.forgetIfEmpty()
	}
	return e.connections(), first
}

func (e *endpoint) isClosed() bool {
	e.mu.RLock()
	defer e.mu.RUnlock()
	return e.closed
}

func (e *endpoint) connections() []*conn {
	e.mu.RLock()
	defer e.mu.RUnlock()
	conns := make([]*conn, 0, len(e.conns))
	for c := range e.conns {
		conns = append(conns, c)
	}
	return conns
}

// forgetIfEmpty removes a closed endpoint from its node, once it has no connection left that a crash would have
// to end.
func (e *endpoint) forgetIfEmpty() {
	e.mu.RLock()
	ended := e.closed && len(e.conns) == 0
	e.mu.RUnlock()
	if ended {
		e.node.forget(e)
	}
}
