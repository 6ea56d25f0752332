package target

import (
	"net"
	"net/http"
	"sync"
)

// unused is the set of connections without a request so far. Clients open some in advance; at shutdown the server
// would wait five seconds for a request on each of them.
type unused struct {
	mu    sync.Mutex
	conns map[net.Conn]bool
}

// watch is a server's ConnState hook.
func (u *unused) watch(conn net.Conn, state http.ConnState) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if state != http.StateNew {
		delete(u.conns, conn)
		return
	}
	if u.conns == nil {
		u.conns = map[net.Conn]bool{}
	}
	u.conns[conn] = true
}

// close closes all these connections.
func (u *unused) close() {
	u.mu.Lock()
	defer u.mu.Unlock()
	for conn := range u.conns {
		_ = conn.Close() // no request is lost
	}
}
